import type { ActivityView, WorkStateView } from '@askee/client'
import { createLogger, type NodeId } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { createActivityRecorder } from '../../../src/features/governor/activity.ts'

const MINUTE = 60_000
/** Midnight UTC on 1 January 2026. */
const START = 1_767_225_600_000

interface Machine {
  state: WorkStateView['state']
  running: WorkStateView['running']
  reasons: WorkStateView['reasons']
  used: number
}

function machineAt(time: VirtualTime, kept?: ActivityView) {
  const now: Machine = { state: 'waiting', running: [], reasons: [], used: 0 }
  const disk = { kept }
  const activity = createActivityRecorder({
    clock: time,
    timers: time,
    logger: createLogger('silent'),
    memory: {
      read: () => disk.kept,
      write(value) {
        disk.kept = structuredClone(value)
      },
    },
    state: () => now,
    worker: {
      status: () => ({
        slots: 1,
        leases: [],
        completed: 0,
        failed: 0,
        refused: 0,
        credit: new Map(),
        worked: new Map([['somebody' as NodeId, now.used]]),
      }),
    },
  })
  return { activity, now, disk }
}

it('DSH-1 reports the activity of the last 24 hours across restarts', async () => {
  const time = new VirtualTime(START)
  const { activity, now, disk } = machineAt(time)
  await activity.start()
  await time.advance(5 * MINUTE)
  // Short tasks that started and finished between two samples.
  now.used += 4000
  await time.advance(3 * MINUTE)
  now.reasons = [{ code: 'rules/user-active' } as WorkStateView['reasons'][number]]
  await time.advance(2 * MINUTE)
  now.state = 'paused'
  await time.advance(10 * MINUTE)
  now.state = 'unused'
  await time.advance(60 * MINUTE)
  await activity.stop()
  const quarters = [
    {
      at: START,
      worked: 4000,
      paused: 5 * MINUTE,
      waited: 10 * MINUTE - 4000,
      reasons: { 'work/none': 8 * MINUTE - 4000, 'rules/user-active': 2 * MINUTE },
    },
    { at: START + 15 * MINUTE, worked: 0, paused: 5 * MINUTE, waited: 0, reasons: {} },
  ]
  expect(activity.view()).toEqual({ quarters })

  const next = machineAt(time, disk.kept)
  await next.activity.start()
  expect(next.activity.view()).toEqual({ quarters })
  next.now.state = 'working'
  next.now.running = [{ since: time.now() } as WorkStateView['running'][number]]
  await time.advance(23 * 60 * MINUTE)
  const after = next.activity.view().quarters
  // The first quarter hour is more than a day old. All of the 23 hours were work.
  expect(after[0]?.at).toBeGreaterThan(START)
  expect(after.reduce((sum, { worked }) => sum + worked, 0)).toBe(23 * 60 * MINUTE)
  await next.activity.stop()
})

it('DSH-1 records no activity for the time that the machine was asleep', async () => {
  const time = new VirtualTime(START)
  const { activity, now } = machineAt(time)
  now.state = 'working'
  now.running = [{ since: time.now() } as WorkStateView['running'][number]]
  await activity.start()
  await time.advance(MINUTE)
  // The clock jumps while the timers are suspended.
  const asleep = new VirtualTime(START + 8 * 60 * MINUTE)
  time.now = () => asleep.now()
  expect(activity.view().quarters).toEqual([{ at: START, worked: MINUTE, paused: 0, waited: 0, reasons: {} }])
  await activity.stop()
})

it('GOV-4 counts the time of a frozen task as waiting', async () => {
  const time = new VirtualTime(START)
  const { activity, now } = machineAt(time)
  now.running = [{ since: time.now() } as WorkStateView['running'][number]]
  now.reasons = [{ code: 'rules/user-active' } as WorkStateView['reasons'][number]]
  await activity.start()
  await time.advance(MINUTE)
  const reasons = { 'rules/user-active': MINUTE }
  expect(activity.view().quarters).toEqual([{ at: START, worked: 0, paused: 0, waited: MINUTE, reasons }])
  await activity.stop()
})
