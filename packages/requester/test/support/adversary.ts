/** Campaigns of long tasks on a virtual clock, in which some volunteers make false claims. */
import type { LeaseId, Milliseconds, NodeId } from '@askee/core'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import type { CoordinatorEffect } from '../../src/coordinator/state/events.ts'
import type { CoordinatorConfig, LeaseRecord } from '../../src/coordinator/state/state.ts'
import { CoordinatorDriver } from './coordinator-driver.ts'
import { CORRECT_VOTE } from './refereed.ts'

/** How a volunteer deviates from an honest one with one slot. */
export interface Conduct {
  readonly slots?: number
  /** The share of a CPU that its tasks get. */
  readonly share?: number
  /** The error code that it reports for every lease, and after how long. */
  readonly fails?: { readonly code: string; readonly after?: Milliseconds }
  /** Claims to have started every lease, reports progress, and never answers. */
  readonly hoards?: true
  /** Reports its leases as frozen, but for a moment in each step. */
  readonly flaps?: true
  /** Commits at once and never reveals. */
  readonly withholds?: true
  /** Gives a wrong result. */
  readonly lies?: true
  /** Comes back under a new identity after this long. */
  readonly lifetime?: Milliseconds
}

export interface Scenario {
  readonly config: Partial<CoordinatorConfig>
  readonly volunteers: readonly Conduct[]
  readonly taskTime: Milliseconds
  readonly step: Milliseconds
  /** The error code with which a task fails on every honest machine. */
  readonly failureOf?: (task: number) => string | undefined
  /** The error code with which every task fails on the requester's machine alone. */
  readonly refereeFailure?: string
}

export const REFEREED = { assurance: 'audited', referee: { secret: 'secret', share: 0.03 } }

export function repeat(count: number, conduct: Conduct = {}): Conduct[] {
  return Array.from({ length: count }, () => conduct)
}

export class AdversarialCampaign extends CoordinatorDriver {
  readonly #scenario: Scenario
  readonly #start = this.now
  readonly #volunteers = new Map<NodeId, { conduct: Conduct; joined: number }>()
  readonly #startedAt = new Map<LeaseId, number>()
  readonly #effects: CoordinatorEffect[] = []
  #refereeStart = 0
  #identities = 0

  constructor(scenario: Scenario) {
    super({ wallTime: 8 * HOUR, deadline: 90 * DAY, ...scenario.config })
    this.#scenario = scenario
    this.watch = (_, effects) => this.#effects.push(...effects)
    for (const conduct of scenario.volunteers) this.add(conduct)
  }

  get elapsed(): Milliseconds {
    return this.now - this.#start
  }

  /** The reasons of the tasks that ended without a result. */
  get reasons(): string[] {
    return this.state.tasks.flatMap(({ outcome }) => (outcome?.kind === 'undecidable' ? outcome.reason : []))
  }

  add(conduct: Conduct): void {
    const node = `n${this.#identities++}` as NodeId
    this.#volunteers.set(node, { conduct, joined: this.now })
    const terms = {
      consent: 'c',
      consentExpires: 90 * DAY,
      reputation: 1,
      slots: conduct.slots ?? 1,
      queue: 256,
    }
    this.feed({
      type: 'offered',
      node,
      operator: node,
      ...terms,
      features: ['long-tasks', 'work-buffer'],
      replaces: null,
    })
  }

  remove(node: NodeId, reason: string): void {
    this.#volunteers.delete(node)
    this.feed({ type: 'departed', node, reason })
  }

  /** Runs until the campaign ends, or is `limit` old. */
  run(limit: Milliseconds): this {
    while (this.state.phase === 'running' && this.elapsed < limit) {
      this.sweep(this.#scenario.step)
      for (const [node, { conduct, joined }] of [...this.#volunteers]) {
        if (this.now - joined < (conduct.lifetime ?? Number.POSITIVE_INFINITY)) this.#work(node, conduct)
        else {
          this.remove(node, 'disconnected')
          this.add(conduct)
        }
      }
      this.#referee()
      for (const rebalances of [true, false]) {
        this.#respond()
        this.feed({ type: 'assign', entropy: `${this.now}/${rebalances}`, rebalances })
      }
      this.#respond()
    }
    return this
  }

  #work(node: NodeId, conduct: Conduct): void {
    const { slots = 1, share = 1, fails, hoards, flaps, withholds, lies } = conduct
    const leases = this.state.leases.ofNode(node).filter(({ stage }) => stage === 'live')
    const hasStarted = ({ id }: LeaseRecord): number => Number(this.#startedAt.has(id))
    let busy = 0
    for (const lease of leases.sort((a, b) => hasStarted(b) - hasStarted(a) || a.task - b.task)) {
      const { id, task, issued } = lease
      if (busy >= slots && !hoards && !fails) {
        if (!lease.isWaiting)
          this.feed({ type: 'queue-changed', node, started: [], waiting: [id], isPaused: false })
        continue
      }
      const startedAt = this.#startedAt.get(id) ?? (lease.isWaiting ? this.now : issued)
      this.#startedAt.set(id, startedAt)
      const cpuTime = (this.now - startedAt) * share
      if (flaps) this.feed({ type: 'returned', node, leases: [id] })
      this.feed({ type: 'advanced', node, lease: id, cpuTime, fuel: `${Math.floor(cpuTime)}` })
      const failure = fails?.code ?? this.#scenario.failureOf?.(task)
      const needed = fails ? (fails.after ?? 0) : withholds ? 0 : this.#timeOf(task)
      if (flaps) this.#lose(lease, 'frozen')
      if (hoards || cpuTime < needed) busy++
      else if (failure !== undefined) this.#lose(lease, failure)
      else this.commit({ lease: id, node, task }, lies ? 'wrong' : 'right')
    }
  }

  #timeOf(task: number): Milliseconds {
    const failure = this.#scenario.failureOf?.(task)
    if (failure === undefined) return this.#scenario.taskTime
    return failure === 'fault/wall-time' ? this.state.config.wallTime : 0
  }

  #referee(): void {
    const { running } = this.state.referee
    if (running === undefined) return
    const { task } = running
    const cpuTime = this.#timeOf(task)
    if (this.now - this.#refereeStart < cpuTime) return
    const failure = this.#scenario.refereeFailure ?? this.#scenario.failureOf?.(task)
    const reference = !failure ? ({ vote: CORRECT_VOTE, engine: 'v8' } as const) : null
    this.feed({ type: 'refereed', task, cpuTime, reference, ...(failure && { failure }) })
  }

  #respond(): void {
    for (let effect = this.#effects.shift(); effect !== undefined; effect = this.#effects.shift()) {
      if (effect.type === 'referee') this.#refereeStart = this.now
      if (effect.type !== 'recall' && effect.type !== 'reveal') continue
      const lease = this.state.leases.get(effect.lease)
      const conduct = this.#volunteers.get(effect.node)?.conduct
      if (lease === undefined || conduct === undefined || conduct.hoards || conduct.withholds) continue
      if (effect.type === 'reveal')
        this.reveal({ ...lease, lease: lease.id }, conduct.lies ? 'wrong' : 'right')
      else if (!this.#startedAt.has(lease.id)) this.#lose(lease, 'compute/queued')
    }
  }

  #lose({ id, node }: LeaseRecord, reason: string): void {
    this.feed({ type: 'lost', losses: [{ lease: id, node, reason }] })
  }
}

export const LONG_TASKS = { taskTime: 2 * HOUR, step: 10 * MINUTE }
