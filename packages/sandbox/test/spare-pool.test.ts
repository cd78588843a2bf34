import { VirtualTime } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { SparePool, type SpareProcess } from '../src/spare-pool.ts'

/** A pool of fake processes whose readiness the test controls. */
function pool(mostSpares: number) {
  const timers = new VirtualTime()
  const started: { be: () => void; killed: boolean }[] = []
  const spares = new SparePool<SpareProcess>(timers, {
    spares: 1,
    mostSpares,
    spareIdle: 1000,
    launch: () => {
      const { promise, resolve } = Promise.withResolvers<void>()
      const one = { be: resolve, killed: false }
      started.push(one)
      const kill = async (): Promise<void> => {
        one.killed = true
      }
      return { process: { isGone: false, exited: new Promise(() => undefined), kill }, ready: promise }
    },
  })
  return { timers, started, spares }
}

describe('the pool of spare processes', () => {
  it('CMP-4 grows while tasks arrive faster than a process starts, and shrinks to one when idle', async () => {
    const { timers, started, spares } = pool(3)
    spares.refill('a')
    expect(started).toHaveLength(1)
    // No spare is ready, so the task waits for the oldest.
    const waiting = spares.acquire('a')
    spares.refill('a')
    expect(started).toHaveLength(3)
    for (const one of started) one.be()
    await waiting
    await spares.acquire('a')
    spares.refill('a')
    expect(started).toHaveLength(4)
    await timers.advance(1001)
    expect(started.map(({ killed }) => killed)).toEqual([false, false, true, true])
    spares.refill('a')
    expect(started).toHaveLength(5)
  })

  it('CMP-4 does not grow if each task finds a spare that is ready', async () => {
    const { started, spares } = pool(3)
    for (let task = 0; task < 5; task++) {
      spares.refill('a')
      started.at(-1)?.be()
      await Promise.resolve()
      await spares.acquire('a')
    }
    expect(started).toHaveLength(5)
  })

  it('CMP-4 starts spares only when two consecutive tasks need the same kind of process', async () => {
    const { started, spares } = pool(1)
    const run = async (kind: string): Promise<void> => {
      const acquired = spares.acquire(kind)
      for (const one of started) one.be()
      await acquired
      spares.refill(kind)
    }
    await run('a')
    expect(started).toHaveLength(2)
    for (const kind of ['b', 'c', 'b', 'c']) await run(kind)
    // One for each task; the spare of the first kind waits.
    expect(started).toHaveLength(6)
    expect(started[1]?.killed).toBe(false)
    await run('a')
    expect(started).toHaveLength(6)
    await run('b')
    await run('b')
    expect(started).toHaveLength(9)
  })

  it('SBX-5 ends all its processes when it closes, even one that a task is waiting for', async () => {
    const started: SpareProcess[] = []
    const spares = new SparePool<SpareProcess>(new VirtualTime(), {
      spares: 1,
      spareIdle: 1000,
      launch: () => {
        const [ready, exited] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
        const kill = async (): Promise<void> => {
          ready.reject(new Error('killed'))
          exited.resolve()
        }
        const process = { isGone: false, exited: exited.promise, kill }
        started.push(process)
        return { process, ready: ready.promise }
      },
    })
    spares.refill('a')
    const waiting = expect(spares.acquire('a')).rejects.toMatchObject({ code: 'sandbox/stopped' })
    await spares.close()
    await new Promise((resolve) => setImmediate(resolve))
    expect(started).toHaveLength(1)
    await waiting
  })
})
