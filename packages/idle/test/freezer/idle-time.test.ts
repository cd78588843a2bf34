import { VirtualTime } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { pollIdleTime } from '../../src/freezer/input/idle-time.ts'

it('GOV-5 pollIdleTime reports each user input exactly once and within 50 ms, even if the idle time is coarse', async () => {
  const time = new VirtualTime()
  let last: number | null = time.now() - 10
  const events: (number | 'lost')[] = []
  const idleTime = async () => (last === null ? null : Math.floor((time.now() - last) / 16) * 16)
  const source = pollIdleTime(
    { clock: time, timers: time, idleTime },
    (at) => events.push(at),
    () => events.push('lost'),
  )
  for (const pause of [1001, 1234, 3333]) {
    source.listen()
    await time.advance(pause)
    expect(events).toEqual([])
    last = time.now()
    await time.advance(50)
    expect(events.splice(0)).toEqual([expect.closeTo(last + 8, -1.3)])
  }
  last = null
  source.listen()
  await time.advance(1000)
  expect(events).toEqual(['lost'])
})
