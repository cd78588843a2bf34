import type { CampaignId, Digest, Fuel, LeaseId, NodeId } from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import { beforeEach, describe, expect, it } from 'vitest'
import { planNextCheckpoint, shouldReportCheckpoint } from '../src/checkpoints/checkpoint-policy.ts'
import { resolveWorkerInit } from '../src/init.ts'
import type { WorkerEvent } from '../src/leases/events.ts'
import { transitionWorker } from '../src/leases/machine.ts'
import { initialWorkerState, type WorkerState } from '../src/leases/state.ts'
import { heartbeatListOf } from '../src/protocol/admitted.ts'

const DEFAULTS = resolveWorkerInit({})
const A = 'a' as NodeId
type Untimed<Event> = Event extends unknown ? Omit<Event, 'now'> : never

let state: WorkerState
let now: number
/** The leases that were refused or handed back, with their error codes. */
let returned: Record<string, string>
beforeEach(() => {
  state = initialWorkerState(DEFAULTS)
  now = 0
  returned = {}
})

/** Applies an event. Tasks start running at once. */
function feed(event: Untimed<WorkerEvent>): void {
  for (const effect of transitionWorker(state, { ...event, now }).effects) {
    if (effect.type === 'start') feed({ type: 'started', lease: effect.lease })
    if (effect.type === 'report') returned[effect.lease] = effect.code
    if (effect.type === 'answer') for (const { lease, code } of effect.refused) returned[lease] = code
  }
}

/** Assigns tasks of a campaign, whose first letter is its requester. A lease's id is the campaign and the task. */
function assign(campaign: string, tasks: number[], { isBuffered = true, sharedBytes = 0 } = {}): void {
  const from = campaign[0] as NodeId
  const leases = tasks.map((task) => ({
    lease: `${campaign}${task}` as LeaseId,
    task,
    expiresIn: HOUR,
    inputBytes: 0,
  }))
  const limits = {
    deadline: 1000 * HOUR,
    count: 1e6,
    wallTime: HOUR,
    outputBytes: 1,
    disk: { room: 1, each: 0 },
  }
  const shared = { digest: campaign as Digest, bytes: sharedBytes, limit: 100 }
  const about = {
    from,
    requester: from,
    campaign: campaign as CampaignId,
    consent: from,
    module: 'm' as Digest,
  }
  feed({ type: 'assigned', ...about, ...limits, shared, refusal: null, leases })
  if (isBuffered) feed({ type: 'buffered', leases: leases.map(({ lease }) => lease) })
}

const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i)
const running = (): LeaseId[] =>
  [...state.leases.values()].flatMap(({ id, stage }) => (stage === 'running' ? id : []))
const finish = (lease: string): void =>
  feed({ type: 'computed', lease: lease as LeaseId, outputBytes: 1, fuel: 1n as Fuel })

function pass(span: number): void {
  now += span
  feed({ type: 'sweep' })
}

describe('the work buffer', () => {
  it('CMP-13 keeps waiting leases for hours, but hands back those that are not buffered', () => {
    assign('a', [0, 1])
    assign('b', [0], { isBuffered: false })
    pass(12 * HOUR)
    finish('a0')
    expect([running(), returned]).toEqual([['a1'], { b0: 'compute/queued' }])
  })

  it('CMP-13 outlasts a pause, except for leases that have just arrived', () => {
    assign('a', [5, 1])
    pass(MINUTE)
    assign('a', [2])
    feed({ type: 'admitted', work: 'nothing' })
    pass(9 * HOUR)
    expect([running(), returned]).toEqual([[], { a2: 'consent/suspended' }])
    expect([...state.leases.values()].map((lease) => heartbeatListOf(state, lease))).toEqual([
      'frozen',
      'waiting',
    ])
    feed({ type: 'admitted', work: 'all' })
    expect(running()).toEqual(['a5'])
  })

  it('CMP-13 skips a task whose input cannot be fetched during an outage, and runs it afterwards', () => {
    assign('a', [0, 1])
    feed({ type: 'contact', requester: A, isReachable: false })
    feed({ type: 'failed', lease: 'a0' as LeaseId, code: 'mesh/unreachable' })
    expect(running()).toEqual(['a1'])
    finish('a1')
    pass(12 * HOUR)
    expect(running()).toEqual([])
    feed({ type: 'contact', requester: A, isReachable: true })
    expect([running(), returned, state.failed]).toEqual([['a0'], {}, 0])
  })

  it('CMP-14 hands back only the recalled leases that have not begun, and only to their requester', () => {
    assign('a', [0, 1, 2])
    finish('a0')
    const leases = [...state.leases.keys()]
    feed({ type: 'recalled', from: 'b' as NodeId, leases })
    expect(returned).toEqual({})
    feed({ type: 'recalled', from: A, leases })
    expect(returned).toEqual({ a2: 'compute/queued' })
  })

  it('CMP-14 runs a replica of an earlier task before the rest of the buffer', () => {
    assign('a', [7, 8, 3])
    finish('a7')
    expect(running()).toEqual(['a3'])
  })
})

describe('fair shares', () => {
  it.for([1, 3, 8])(
    'CMP-14 give two requesters equal time on %i slots, whatever their tasks and campaigns',
    (slots) => {
      state = initialWorkerState({ ...DEFAULTS, slots })
      assign('a', range(slots))
      assign('ax', range(slots))
      assign('b', range(slots + 1))
      // The tasks of `a` never end, and those of `b` take a minute.
      let finished = 0
      for (let minute = 0; minute < 200; minute++) {
        pass(MINUTE)
        expect(running()).toHaveLength(slots)
        for (const lease of running()) {
          if (lease.startsWith('a')) feed({ type: 'checkpointed', lease })
          else {
            finish(lease)
            assign('b', [slots + ++finished])
          }
        }
      }
      expect(finished / (200 * slots)).toBeCloseTo(0.5, 1)
    },
  )

  it('CMP-14 reserve the slot for two seconds for the next short task', () => {
    assign('a', [0, 1])
    assign('b', [0])
    pass(MINUTE)
    finish('a0')
    finish('b0')
    pass(1000)
    assign('b', [1])
    expect(running()).toEqual(['b1'])
    finish('b1')
    pass(2000)
    expect(running()).toEqual(['a1'])
  })

  it('CMP-14 let an urgent campaign pass a full buffer at the next checkpoint', () => {
    assign('a', range(DEFAULTS.queue))
    assign('ax', [0])
    feed({ type: 'prioritized', from: A, priorities: [{ campaign: 'ax' as CampaignId, priority: 1 }] })
    feed({ type: 'checkpointed', lease: 'a0' as LeaseId })
    expect(running()).toEqual(['ax0'])
  })

  it('CMP-14 do not alternate between campaigns whose shared data does not fit on the disk together', () => {
    assign('a', [0], { sharedBytes: 60 })
    assign('ax', [0], { sharedBytes: 60 })
    assign('ay', [0], { sharedBytes: 30 })
    finish('a0')
    assign('ax', [1], { sharedBytes: 60 })
    pass(5000)
    assign('ax', [2], { sharedBytes: 60 })
    expect(returned).toEqual({ ax0: 'compute/queued', ax1: 'compute/queued' })
  })
})

describe('the checkpoint schedule', () => {
  /** The fuel at each checkpoint in the first hour of a task that uses `rate` fuel per millisecond. */
  function checkpoints(rate: number): number[] {
    const stops: number[] = []
    for (let fuel = 0; fuel < rate * HOUR; stops.push(fuel)) {
      const { stopAt, period } = planNextCheckpoint(DEFAULTS, {
        fuel: BigInt(fuel),
        bytes: 1,
        cpuTime: fuel / rate,
      })
      fuel = Math.min(Number(stopAt), fuel + period * rate)
    }
    return stops
  }

  it.for([1e5, 2.7e6, 1e7])(
    'WSM-5 saves every 30 to 60 s at %d fuel per ms, at points that a faster replica shares',
    (rate) => {
      const [slow, fast] = [checkpoints(rate), checkpoints(3 * rate)]
      expect(slow.length).toBeGreaterThanOrEqual(60)
      expect(slow.length).toBeLessThanOrEqual(122)
      expect(slow).toEqual(expect.arrayContaining(fast.slice(1, 15)))
    },
  )

  it('WSM-5 replicas of usual speeds share their first checkpoint', () => {
    expect(checkpoints(2.7e6)[0]).toBe(checkpoints(1e7)[0])
  })

  it('NET-5 reports checkpoints no more often than a large pool sends heartbeats', () => {
    const reported = checkpoints(2.7e6).filter((fuel, i, all) =>
      shouldReportCheckpoint(
        DEFAULTS,
        BigInt(all[i - 1] ?? 0),
        { fuel: BigInt(fuel), cpuTime: fuel / 2.7e6 },
        100_000,
      ),
    )
    expect(reported.length).toBeGreaterThanOrEqual(18)
    expect(reported.length).toBeLessThanOrEqual(36)
  })
})
