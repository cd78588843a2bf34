import { expect, it } from 'vitest'
import {
  BoundedMap,
  compareVersions,
  createTokenBucket,
  getOrInsert,
  ListenerSet,
  SerialQueue,
} from '../src/index.ts'

it('NET-5 a bounded map evicts the least recently set entry', () => {
  const map = new BoundedMap<string, number>(2).set('a', 1).set('b', 2).set('a', 3)
  map.get('b')
  expect([...map.set('c', 4).keys()]).toEqual(['a', 'c'])
})

it('KEY-1 a serial queue runs operations one at a time, even after one fails', async () => {
  const queue = new SerialQueue()
  const gate = Promise.withResolvers<void>()
  const ended: string[] = []
  const first = queue.run(() => gate.promise.finally(() => ended.push('first')))
  void queue.run(() => ended.push('second'))
  gate.reject(new Error('failed'))
  await expect(first).rejects.toThrow('failed')
  await queue.settled()
  expect(ended).toEqual(['first', 'second'])
})

it('AUD-1 a token bucket allows a burst and then only its refill rate', () => {
  let now = 0
  const clock = { now: () => now, monotonic: () => now }
  const take = createTokenBucket(clock, { burst: 3, perSecond: 0.1 })
  expect([take(), take(), take(), take()]).toEqual([true, true, true, false])
  now += 10_000
  expect([take(), take()]).toEqual([true, false])
  now += 3_600_000
  expect([take(), take(), take(), take()]).toEqual([true, true, true, false])
})

it('UPD-1 version numbers are compared numerically, part by part', () => {
  expect(['1.10.0', '1.9.2', '1.9', '0.20.0'].sort(compareVersions)).toEqual([
    '0.20.0',
    '1.9',
    '1.9.2',
    '1.10.0',
  ])
  expect(compareVersions('1.9', '1.9.0')).toBe(0)
})

it('NET-5 a bounded map reports evictions, but not replacements or deletions', () => {
  const evicted: unknown[] = []
  const map = new BoundedMap<string, number>(1, (value, key) => evicted.push([key, value]))
  map.set('a', 1).set('a', 2).set('b', 3).delete('b')
  expect(evicted).toEqual([['a', 2]])
})

it('NET-5 getOrInsert keeps the value and the position of an existing entry', () => {
  const map = new BoundedMap<string, number>(2).set('a', 1).set('b', 2)
  expect([getOrInsert(map, 'a', () => 9), getOrInsert(map, 'c', () => 3)]).toEqual([1, 3])
  expect([...map.keys()]).toEqual(['b', 'c'])
})

it('KEY-1 a listener that throws stops the others only if the set has no error handler', () => {
  const calls: unknown[] = []
  const failure = new Error('failed')
  const guarded = new ListenerSet<[string]>((error) => calls.push(error))
  const plain = new ListenerSet<[string]>()
  for (const { add } of [guarded, plain]) {
    add(() => {
      throw failure
    })
    add((event) => calls.push(event))
    const remove = add(() => calls.push('removed'))
    remove()
  }
  guarded.emit('guarded')
  expect(() => plain.emit('plain')).toThrow(failure)
  expect(calls).toEqual([failure, 'guarded'])
})
