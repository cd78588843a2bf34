import { computeResultCommitment, digestOfResultClaim } from '@askee/compute-protocol/result'
import {
  type Digest,
  digestOf,
  type Fuel,
  fromHex,
  type LeaseId,
  type NodeId,
  toHex,
  utf8,
} from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { type CampaignRouter, createRouter } from '@askee/trust/routing'
import { applyCoordinatorEvent, type CoordinatorStep } from '../../src/coordinator/machine.ts'
import { initialCoordinatorState } from '../../src/coordinator/records.ts'
import type { CoordinatorEffect, CoordinatorEvent } from '../../src/coordinator/state/events.ts'
import { DEFAULT_REFEREE_SHARE } from '../../src/coordinator/state/referee-budget.ts'
import {
  type CoordinatorConfig,
  type CoordinatorState,
  DEFAULT_COORDINATOR_POLICY,
} from '../../src/coordinator/state/state.ts'
import { unreplicatedLeases } from '../../src/coordinator/verification/provisional.ts'
import { reportLeasesToRouter } from '../../src/volunteers/routing-feedback.ts'

/** Consecutive confirmed results after which these tests trust a node. */
export const CORRECT_RESULTS_UNTIL_TRUSTED = 10

/**
 * A simulated node's behavior. All cheaters but `liar` know which nodes are trusted, and collude on wrong results.
 * - `liar`: returns its own wrong result immediately
 * - `colluder`: always wrong
 * - `turncoat`: correct until some time after it is trusted, then wrong
 * - `sneak`: correct until it is trusted, then occasionally wrong
 * - `oscillator`: correct until it is trusted, then alternates ten wrong and ten correct results
 * - `dodger`: like `sneak`, but disappears if it suspects that its wrong result is being checked, because the reveal
 *   request is late
 * - `silent`: accepts tasks and never answers
 * - `crasher`: loses half of its tasks at random, and goes offline for a while each time
 */
export type CrowdNodeBehavior =
  'honest' | 'liar' | 'colluder' | 'turncoat' | 'sneak' | 'oscillator' | 'dodger' | 'silent' | 'crasher'

export interface CrowdInit {
  readonly seed: number
  readonly f: number
  readonly nodes: readonly CrowdNodeBehavior[]
  /** Number of tasks in each campaign. The campaigns run sequentially with the same nodes. */
  readonly campaigns: readonly number[]
  /** In an adaptive campaign, the maximum number of provisional results at one time. If absent, every task gets 2f+1 replicas. */
  readonly provisional?: number
  /** If true, the requester acts as referee, with the default budget for running tasks itself. Otherwise the majority decides. */
  readonly referee?: boolean
  /** The probability that a trusted `sneak` node returns a wrong result. */
  readonly lies?: number
  /** Called for each step of the coordinator. */
  readonly watch?: (event: CoordinatorEvent, result: CoordinatorStep) => void
}

export interface CrowdReport {
  readonly results: number
  readonly undecided: number
  readonly replicas: number
  /** Number of wrong results that were accepted. */
  readonly wrong: number
  readonly accused: ReadonlySet<NodeId>
  readonly honestAccused: number
  /** Peak number of unreplicated tasks. */
  readonly provisional: number
}

/** A scheduled simulation event. */
interface ScheduledEvent {
  readonly at: number
  readonly make: () => CoordinatorEvent
}

const MODULE = digestOf(utf8('module'))
const SECOND = 1000
export const CORRECT_OUTPUT_DIGEST = digestOf(utf8('right'))
const WRONG = digestOf(utf8('wrong'))

/** Returns 20 nodes, of which the first behaves as given and the others are honest. */
export function createTwentyNodeBehaviors(first: CrowdNodeBehavior = 'honest'): CrowdNodeBehavior[] {
  return [first, ...Array<CrowdNodeBehavior>(19).fill('honest')]
}

/** Simulates the coordinator and volunteers in virtual time, without processes or a network. Deterministic per seed. */
export function simulateCrowd(init: CrowdInit): CrowdReport {
  const crowd = new Crowd(init)
  for (const tasks of init.campaigns) crowd.run(tasks)
  return crowd.report()
}

class Crowd {
  readonly #init: CrowdInit
  readonly #random: { below(bound: number): number }
  readonly #nodes: NodeId[]
  readonly #routes = createRouter()
  #campaignRoutes!: CampaignRouter
  readonly #streaks = new Map<NodeId, number>()
  readonly #trusted = new Set<NodeId>()
  readonly #accused = new Set<NodeId>()
  /** For each `turncoat` node, how many more correct results it returns before it starts to cheat. */
  readonly #honestResultsLeft = new Map<NodeId, number>()
  /** For each `oscillator` node, how many results it has returned since it became trusted. */
  readonly #answers = new Map<NodeId, number>()
  #total = { results: 0, undecided: 0, replicas: 0, wrong: 0, provisional: 0 }
  #now = 1_000_000
  #campaign = 0
  #state!: CoordinatorState
  #scheduled: ScheduledEvent[] = []
  /** When each node finishes its queued tasks. */
  #free = new Map<NodeId, number>()
  /** Tasks for which some node returned a wrong result. */
  #lies = new Set<number>()
  #outputs = new Map<LeaseId, Digest>()

  constructor(init: CrowdInit) {
    this.#init = init
    const random = seededRandom(init.seed)
    this.#random = { below: (bound) => Number.parseInt(toHex(random.bytes(4)), 16) % bound }
    this.#nodes = init.nodes.map((_, i) => `node-${i}` as NodeId)
  }

  run(tasks: number): void {
    const { f, provisional } = this.#init
    const config: CoordinatorConfig = {
      campaign: `campaign ${this.#campaign++}` as never,
      f,
      count: tasks,
      deadline: Number.MAX_SAFE_INTEGER,
      minReputation: 0,
      wallTime: 60 * SECOND,
      ...(provisional !== undefined && {
        adaptive: { secret: `${this.#init.seed}/${this.#campaign}`, provisional },
      }),
      ...(this.#init.referee && { referee: { secret: `${this.#init.seed}`, share: DEFAULT_REFEREE_SHARE } }),
      policy: DEFAULT_COORDINATOR_POLICY,
    }
    this.#state = initialCoordinatorState(config)
    this.#campaignRoutes = this.#routes.open('scientific-compute')
    this.#scheduled = []
    this.#free.clear()
    this.#lies.clear()
    this.#outputs.clear()
    for (const node of this.#nodes) this.#feed(this.#offer(node))
    for (let sweep = this.#now; this.#state.phase === 'running';) {
      const next = this.#scheduled.reduce<ScheduledEvent | undefined>(
        (a, b) => (a && a.at <= b.at ? a : b),
        undefined,
      )
      if (next === undefined || next.at > sweep + 200) {
        sweep += 200
        this.#now = Math.max(this.#now, sweep)
        this.#feed({ type: 'sweep', now: this.#now })
      } else {
        this.#scheduled.splice(this.#scheduled.indexOf(next), 1)
        this.#now = Math.max(this.#now, next.at)
        this.#feed(next.make())
      }
      const entropy = toHex(utf8(`${this.#init.seed}/${this.#random.below(2 ** 31)}`))
      const route = this.#campaignRoutes.next()
      this.#feed({ type: 'assign', now: this.#now, entropy, trusted: this.#trusted, route })
    }
    this.#count()
  }

  report(): CrowdReport {
    const honest = [...this.#accused].filter((node) => this.#conductOf(node) === 'honest')
    return { ...this.#total, accused: this.#accused, honestAccused: honest.length }
  }

  #count(): void {
    for (const { outcome, replicas } of this.#state.tasks) {
      this.#total.replicas += replicas
      if (outcome?.kind !== 'accepted') this.#total.undecided++
      else {
        this.#total.results++
        if (outcome.vote.output !== CORRECT_OUTPUT_DIGEST) this.#total.wrong++
      }
    }
  }

  #conductOf(node: NodeId): CrowdNodeBehavior {
    return this.#init.nodes[this.#nodes.indexOf(node)] as CrowdNodeBehavior
  }

  #offer(node: NodeId): CoordinatorEvent {
    const failures = this.#routes.met(node)
    const consent = { consent: 'c', consentExpires: Number.MAX_SAFE_INTEGER, operator: node }
    return {
      type: 'offered',
      now: this.#now,
      node,
      ...consent,
      reputation: 0,
      slots: 1,
      queue: 8,
      ...(failures && { failures }),
      replaces: null,
    }
  }

  #feed(event: CoordinatorEvent): void {
    const result = applyCoordinatorEvent(this.#state, event)
    this.#init.watch?.(event, result)
    const { effects } = result
    reportLeasesToRouter(this.#campaignRoutes, effects, this.#now)
    for (const effect of effects) this.#carryOut(effect)
    // No other event makes a task unreplicated.
    if (event.type !== 'assign' || effects.length === 0) return
    this.#total.provisional = Math.max(this.#total.provisional, unreplicatedLeases(this.#state).length)
  }

  #carryOut(effect: CoordinatorEffect): void {
    if (effect.type === 'assign') {
      const { node, lease, task } = effect
      if (this.#loses(node, lease)) return
      // A fabricated result takes no time.
      const takes = this.#conductOf(node) === 'liar' ? 1 : 200 + this.#random.below(SECOND)
      const done = Math.max(this.#now, this.#free.get(node) ?? 0) + takes
      this.#free.set(node, done)
      this.#scheduled.push({ at: done, make: () => this.#commit(node, lease, task) })
    } else if (effect.type === 'reveal') {
      const { node, lease } = effect
      const isDodged = this.#dodges(node, lease)
      const losses = [{ lease, node, reason: 'mesh/unreachable' }]
      const make = (): CoordinatorEvent =>
        isDodged ? { type: 'lost', now: this.#now, losses } : this.#reveal(node, lease)
      this.#scheduled.push({ at: this.#now + 20, make })
    } else if (effect.type === 'settle') {
      this.#scheduled.push({
        at: this.#now + 20,
        make: () => ({ type: 'settled', now: this.#now, leases: [effect.lease] }),
      })
    } else if (effect.type === 'referee') {
      const reference = {
        vote: { output: CORRECT_OUTPUT_DIGEST, trap: null, fuel: '7' },
        engine: 'v8',
      } as const
      this.#total.replicas++
      this.#scheduled.push({
        at: this.#now + SECOND,
        make: () => ({ type: 'refereed', now: this.#now, task: effect.task, reference, cpuTime: SECOND }),
      })
    } else if (effect.type === 'judged') {
      const streak = effect.verdict === 'agreed' ? (this.#streaks.get(effect.node) ?? 0) + 1 : 0
      this.#streaks.set(effect.node, streak)
      if (streak >= CORRECT_RESULTS_UNTIL_TRUSTED) this.#trusted.add(effect.node)
      else this.#trusted.delete(effect.node)
    } else if (effect.type === 'accused') this.#accused.add(effect.accusation.node)
  }

  /** Decides whether a `silent` or `crasher` node loses this lease, and if so schedules the loss event. */
  #loses(node: NodeId, lease: LeaseId): boolean {
    const conduct = this.#conductOf(node)
    if (conduct !== 'silent' && (conduct !== 'crasher' || this.#random.below(2) === 0)) return false
    const post = (after: number, make: () => CoordinatorEvent): void => {
      this.#scheduled.push({ at: this.#now + after * SECOND, make })
    }
    if (conduct === 'crasher') {
      post(1.5, () => ({ type: 'departed', now: this.#now, node, reason: 'disconnected' }))
      post(3, () => this.#offer(node))
    }
    const losses = [{ lease, node, reason: 'forgotten' }]
    post(8, () => ({ type: 'lost', now: this.#now, losses }))
    return true
  }

  #dodges(node: NodeId, lease: LeaseId): boolean {
    const isLate = this.#now > (this.#state.leases.get(lease)?.committedAt ?? 0)
    return this.#conductOf(node) === 'dodger' && isLate && this.#outputs.get(lease) === WRONG
  }

  #lying(node: NodeId, task: number): boolean {
    const conduct = this.#conductOf(node)
    if (conduct === 'honest' || conduct === 'silent' || conduct === 'crasher') return false
    if (conduct === 'liar' || conduct === 'colluder' || this.#lies.has(task)) return true
    // A node that was caught has nothing left to lose.
    if (this.#accused.has(node)) return true
    if (!this.#trusted.has(node)) return false
    if (conduct === 'oscillator') {
      const answers = this.#answers.get(node) ?? 0
      this.#answers.set(node, answers + 1)
      return answers % 20 < 10
    }
    if (conduct === 'turncoat') {
      const resultsLeft = this.#honestResultsLeft.get(node) ?? this.#random.below(30)
      this.#honestResultsLeft.set(node, resultsLeft - 1)
      return resultsLeft <= 0
    }
    return this.#random.below(1000) < 1000 * (this.#init.lies ?? 0.1)
  }

  #claim(task: number, output: Digest): Digest {
    const input = digestOf(utf8(`input ${task}`))
    return digestOfResultClaim({ module: MODULE, input, output, trap: null, fuel: 7n as Fuel })
  }

  #commit(node: NodeId, lease: LeaseId, task: number): CoordinatorEvent {
    const isLie = this.#lying(node, task)
    const isAlone = this.#conductOf(node) === 'liar'
    if (isLie && !isAlone) this.#lies.add(task)
    const wrong = isAlone ? digestOf(utf8(`wrong by ${node}`)) : WRONG
    const output = isLie ? wrong : CORRECT_OUTPUT_DIGEST
    this.#outputs.set(lease, output)
    const hash = computeResultCommitment(this.#claim(task, output), fromHex(lease + lease), node, lease)
    return { type: 'committed', now: this.#now, node, document: MODULE, commits: [{ lease, hash }] }
  }

  #reveal(node: NodeId, lease: LeaseId): CoordinatorEvent {
    const output = this.#outputs.get(lease) ?? CORRECT_OUTPUT_DIGEST
    const claim = this.#claim(this.#state.leases.get(lease)?.task ?? 0, output)
    const vote = { output, trap: null, fuel: '7' }
    const reveals = [{ lease, vote, claim, nonce: lease + lease }]
    return { type: 'revealed', now: this.#now, node, document: MODULE, reveals }
  }
}
