import { type CampaignId, type Digest, type Fuel, type LeaseId, type NodeId, silentLogger } from '@askee/core'
import { chooseCaseCount, VirtualTime } from '@askee/core/testing'
import { HOUR } from '@askee/core/units'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { resolveWorkerInit } from '../src/init.ts'
import type { WorkerEffect, WorkerEvent } from '../src/leases/events.ts'
import { findViolation } from '../src/leases/invariants.ts'
import { isCommitted, type WorkerLease } from '../src/leases/lease.ts'
import { LeaseManager } from '../src/leases/lease-manager.ts'
import { transitionWorker } from '../src/leases/machine.ts'
import { initialWorkerState } from '../src/leases/state.ts'

type Untimed<Event> = Event extends unknown ? Omit<Event, 'now'> : never

/** The memory of each campaign's tasks. A campaign's first letter is its requester. */
const BYTES: Record<string, number> = { a: 1, ax: 6, b: 3 }
const CONFIG = resolveWorkerInit({ slots: 2 })

function assignment(campaign: string, lease: LeaseId, task: number): Untimed<WorkerEvent> {
  const from = campaign[0] as NodeId
  return {
    type: 'assigned',
    ...{ from, requester: from, campaign: campaign as CampaignId, consent: from, module: 'm' as Digest },
    ...{ deadline: 1e6 * HOUR, count: 9, wallTime: HOUR, outputBytes: 1, disk: { room: 1, each: 0 } },
    refusal: null,
    leases: [{ lease, task, expiresIn: HOUR, inputBytes: 0 }],
  }
}

interface Run {
  readonly lease: WorkerLease
  phase: 'fetching' | 'waiting' | 'granted' | 'process' | 'storing'
  readonly isReplay: boolean
  isStopped: boolean
}

const hasSlot = ({ phase }: Run): boolean => phase === 'granted' || phase === 'process'

/** Executes the machine's effects on runs that move only when the test says so, and checks every step. */
class Driver {
  readonly state = initialWorkerState(CONFIG)
  readonly runs = new Map<LeaseId, Run>()
  readonly finished = new Set<WorkerLease>()
  now = HOUR

  feed(untimed: Untimed<WorkerEvent>): void {
    const event = { ...untimed, now: this.now }
    const { effects } = transitionWorker(this.state, event)
    expect(findViolation(this.state, event, effects)).toBeNull()
    for (const effect of effects) this.#execute(effect, event)
  }

  /** Moves a run on. A process ends with a result if `succeeds`, even if it was asked to stop. */
  advance(run: Run, succeeds: boolean): void {
    const { id: lease, campaign } = run.lease
    const isLeased = this.state.leases.get(lease) === run.lease
    if (run.phase === 'fetching') {
      run.phase = 'waiting'
      this.feed({ type: 'ready', lease })
    } else if (run.phase === 'granted' && !run.isStopped && !run.isReplay) {
      run.phase = 'process'
      this.feed({ type: 'started', lease })
      this.feed({ type: 'measured', lease, bytes: BYTES[campaign] as number })
    } else if (run.phase === 'process' && succeeds && isLeased) {
      run.phase = 'storing'
      this.finished.add(run.lease)
      this.feed({ type: 'finished', lease })
      this.feed({ type: 'released', lease })
    } else if (run.phase === 'storing') {
      this.runs.delete(lease)
      this.feed({ type: 'computed', lease, outputBytes: 1, fuel: 1n as Fuel })
    } else if (run.phase !== 'waiting') {
      if (!run.isStopped && !run.isReplay) this.feed({ type: 'failed', lease, code: 'mesh/timeout' })
      this.runs.delete(lease)
      this.feed({ type: 'released', lease })
    }
  }

  /** Checks that no slot is idle while a task fits it. */
  checkBusy(): void {
    const { allowedWork, limits, live, slots } = this.state
    const runs = [...this.runs.values()]
    const holders = runs.filter(hasSlot).map(({ lease }) => lease)
    const isPromised =
      runs.some(({ phase }) => phase === 'fetching') || slots.values().some(({ use }) => use === 'reserved')
    if (allowedWork !== 'all' || isPromised || holders.length >= limits.slots) return
    const used = holders.reduce((sum, { campaign }) => sum + (BYTES[campaign] as number), 0)
    for (const { id, stage, campaign, task } of live.values()) {
      if (stage !== 'queued' && stage !== 'ready') continue
      if (holders.some((one) => one.id === id || (one.campaign === campaign && one.task === task))) continue
      expect(holders.length > 0 && used + (BYTES[campaign] as number) > limits.memoryBytes).toBe(true)
    }
  }

  #execute(effect: WorkerEffect, event: WorkerEvent): void {
    if (!('lease' in effect)) return
    const run = this.runs.get(effect.lease)
    if (effect.type === 'start') {
      const lease = this.state.leases.get(effect.lease) as WorkerLease
      expect([run, this.finished.has(lease), this.state.allowedWork]).toEqual([undefined, false, 'all'])
      this.runs.set(lease.id, { lease, phase: 'fetching', isReplay: false, isStopped: false })
    } else if (effect.type === 'grant') {
      expect(run?.phase).toBe('waiting')
      ;(run as Run).phase = 'granted'
      expect([...this.runs.values()].filter(hasSlot).length).toBeLessThanOrEqual(this.state.limits.slots)
    } else if ((effect.type === 'suspend' || effect.type === 'forget') && run !== undefined) {
      // Only its requester ends a lease that has a result.
      if (this.finished.has(run.lease)) expect(event.type).toBe('dropped')
      run.isStopped = true
      if (!hasSlot(run)) this.runs.delete(effect.lease)
    }
  }
}

const campaigns = fc.constantFrom(...Object.keys(BYTES))
/** Ids are few, so that requesters reuse them. */
const ids = fc.nat(7).map((id) => `${id}` as LeaseId)
const requesters = fc.constantFrom('a' as NodeId, 'b' as NodeId)
type Action = (driver: Driver) => void

const assign = fc.tuple(campaigns, ids, fc.nat(3), fc.boolean()).map(
  ([campaign, lease, task, isBuffered]): Action =>
    (driver) => {
      driver.feed(assignment(campaign, lease, task))
      if (isBuffered) driver.feed({ type: 'buffered', leases: [lease] })
    },
)
const advance = fc.tuple(fc.nat(), fc.nat(3)).map(
  ([index, luck]): Action =>
    (driver) => {
      const run = [...driver.runs.values()][index % driver.runs.size]
      if (run !== undefined) driver.advance(run, luck > 0)
    },
)
const pass = fc.constantFrom(100, 3000, 40_000, -HOUR).map(
  (span): Action =>
    (driver) => {
      driver.now += span
      if (span < 0) driver.feed({ type: 'slept', span })
      driver.feed({ type: 'sweep' })
    },
)
const replay = ids.map(
  (id): Action =>
    (driver) => {
      const lease = driver.state.leases.get(id)
      if (!lease || !isCommitted(lease) || driver.runs.has(id) || driver.state.replay !== null) return
      driver.runs.set(id, { lease, phase: 'waiting', isReplay: true, isStopped: false })
      driver.feed({ type: 'replay-ready', lease: id })
    },
)
const events: fc.Arbitrary<Untimed<WorkerEvent>> = fc.oneof(
  fc.record({
    type: fc.constant('admitted'),
    work: fc.constantFrom('all', 'all', 'all', 'begun', 'frozen', 'nothing'),
  }),
  fc.record({ type: fc.constantFrom('dropped', 'recalled'), from: requesters, leases: fc.tuple(ids) }),
  fc.record({ type: fc.constant('contact'), requester: requesters, isReachable: fc.boolean() }),
  fc.record({ type: fc.constant('checkpointed'), lease: ids }),
  fc.record({
    type: fc.constant('limited'),
    limits: fc.record({ slots: fc.integer({ min: 1, max: 4 }), memoryBytes: fc.constantFrom(4, 8, 100) }),
  }),
)
const actions = fc.oneof(
  { weight: 3, arbitrary: assign },
  { weight: 8, arbitrary: advance },
  {
    weight: 4,
    arbitrary: events.map(
      (event): Action =>
        (driver) =>
          driver.feed(event),
    ),
  },
  pass,
  replay,
)

it('CMP-4 GOV-8 any sequence of events keeps the invariants, fills the slots and finishes each lease once', async () => {
  const property = fc.property(fc.array(actions, { maxLength: 200, size: 'max' }), (sequence) => {
    const driver = new Driver()
    const { state, runs } = driver
    for (const action of sequence) {
      action(driver)
      driver.checkBusy()
      const running = [...state.live.values()].filter(({ stage }) => stage === 'running')
      if (running.length < 2 || state.allowedWork === 'frozen') continue
      expect(running.reduce((sum, { peakBytes }) => sum + peakBytes, 0)).toBeLessThanOrEqual(
        state.limits.memoryBytes,
      )
    }
    // Without further faults, all work ends.
    driver.feed({ type: 'admitted', work: 'all' })
    for (const requester of [...state.unreachable])
      driver.feed({ type: 'contact', requester, isReachable: true })
    for (let round = 0; round < 100 && state.live.size + runs.size + state.slots.size > 0; round++) {
      for (const run of [...runs.values()]) if (runs.get(run.lease.id) === run) driver.advance(run, true)
      driver.now += 500
      driver.feed({ type: 'sweep' })
    }
    expect([state.live.size, runs.size, state.slots.size]).toEqual([0, 0, 0])
  })
  await fc.assert(property, { seed: 1, numRuns: chooseCaseCount(200, 2000) })
})

it('CMP-4 a clock that was set back does not end a lease that arrived afterwards', () => {
  const driver = new Driver()
  driver.feed(assignment('a', '0' as LeaseId, 0))
  driver.feed({ type: 'slept', span: -2 * HOUR })
  driver.feed({ type: 'sweep' })
  expect(driver.state.leases.size).toBe(1)
})

it('CMP-4 a violated invariant is logged, and suspends all tasks until a restart', () => {
  const errors: unknown[] = []
  const effects: string[] = []
  const logger = { ...silentLogger, error: (details: unknown) => void errors.push(details) }
  const leases = new LeaseManager({ clock: new VirtualTime(), logger }, CONFIG, ({ type }) =>
    effects.push(type),
  )
  leases.step({ ...assignment('a', '0' as LeaseId, 0), now: 0 })
  leases.state.total.bytes++
  leases.step({ type: 'sweep', now: 0 })
  leases.step({ type: 'admitted', work: 'all', now: 0 })
  expect(errors).toEqual([{ violation: 'the byte count is wrong', event: 'sweep' }])
  expect(effects).toEqual(['answer', 'start', 'suspend'])
})
