import { AskeeError, type CampaignId, type Digest, type Milliseconds, type NodeId } from '@askee/core'
import type { AssuranceMode, Confidence } from '@askee/requester'
import { type CoordinatorState, computeVerificationStats } from '@askee/requester/machines'
import { DonatedTimeTracker } from './long-tasks.ts'
import { correctResultDigest } from './task-results.ts'

const CONFIDENCE_FIELDS = ['audited', 'lies', 'recomputed', 'wrongAtMost', 'refereed'] as const

interface CampaignFigures extends Readonly<Record<'tasks' | 'accepted' | 'wrong', number>> {
  /** The computations that volunteers began, and those that they finished. */
  readonly begun: number
  readonly done: number
  readonly confidence: Confidence | undefined
}

/** The counters of a run, from which its report is built. */
export class SimulationCounters {
  tasks = 0
  accepted = 0
  /** Number of accepted results that were still wrong when their campaign ended. */
  wrongAccepted = 0
  /** The confidence counters of all campaigns, summed. */
  readonly confidence = { audited: 0, lies: 0, recomputed: 0, corrected: 0, wrongAtMost: 0, refereed: 0 }
  readonly campaigns = { count: 0, longestMinutes: 0, overBound: 0 }
  /** Number of replicas started. */
  replicas = 0
  /** Number of replicas that produced no result, because their machines were off, in use or unreachable for too long. */
  lost = 0
  /** Tasks and replicas of the campaigns that ended in the last quarter of the run. */
  readonly late = { tasks: 0, replicas: 0 }
  revocations = 0
  /** For each revocation, the time until its requester learned of it. */
  readonly revocationDelays: Milliseconds[] = []
  /** Samples of the time that a revocation takes to reach all online nodes. */
  readonly spread: Milliseconds[] = []
  /** Number of requests and responses, and their total size. */
  messages = 0
  bytes = 0

  /** @param isLate whether the campaign ended in the last quarter of the run */
  addCampaign(campaign: CampaignFigures, duration: Milliseconds, isLate: boolean): void {
    const { tasks, accepted, wrong, begun, done, confidence } = campaign
    const { campaigns } = this
    campaigns.count++
    campaigns.longestMinutes = Math.max(campaigns.longestMinutes, Math.round(duration / 60_000))
    if (wrong > (confidence?.wrongAtMost ?? wrong)) campaigns.overBound++
    for (const field of CONFIDENCE_FIELDS) this.confidence[field] += confidence?.[field] ?? 0
    this.confidence.corrected += confidence?.corrected.length ?? 0
    this.tasks += tasks
    this.accepted += accepted
    this.wrongAccepted += wrong
    this.replicas += begun
    this.lost += begun - done
    if (!isLate) return
    this.late.tasks += tasks
    this.late.replicas += begun
  }
}

/** Observes all nodes, collects statistics, and ends the run when an invariant is violated. */
export class InvariantChecker {
  readonly counters = new SimulationCounters()
  readonly donatedTime = new DonatedTimeTracker()
  readonly accusedNodes = new Set<NodeId>()
  readonly liars = new Set<NodeId>()
  readonly #f: number
  readonly #assurance: AssuranceMode
  readonly #lastQuarter: Milliseconds
  /** For each running campaign and each wrong result, the nodes that returned that result. */
  readonly #lies = new Map<CampaignId, Map<Digest, Set<NodeId>>>()
  /** The accepted results of each running campaign. */
  readonly #results = new Map<CampaignId, Map<number, Digest>>()
  readonly #revoked = new Map<string, Milliseconds>()
  readonly #computations = new Map<CampaignId, { begun: number; done: number }>()

  /** @param f the number of faulty nodes that requesters tolerate */
  constructor(f: number, assurance: AssuranceMode, lastQuarter: Milliseconds) {
    this.#f = f
    this.#assurance = assurance
    this.#lastQuarter = lastQuarter
  }

  /** Ends the run because an invariant is violated. */
  violated(what: string): never {
    throw new AskeeError('simulate/violated', what)
  }

  computes(campaign: CampaignId, what: 'begun' | 'done'): void {
    getOr(this.#computations, campaign, () => ({ begun: 0, done: 0 }))[what]++
  }

  lied(campaign: CampaignId, answer: Digest, node: NodeId): void {
    this.liars.add(node)
    const lies = getOr(this.#lies, campaign, () => new Map<Digest, Set<NodeId>>())
    getOr(lies, answer, () => new Set<NodeId>()).add(node)
  }

  /** Checks two invariants of an accepted result: it never changes, and it is wrong only if more than f nodes lied (CMP-3). */
  accepted(campaign: CampaignId, task: number, output: Digest): void {
    const results = getOr(this.#results, campaign, () => new Map<number, Digest>())
    const before = results.get(task)
    if (before !== undefined && before !== output)
      this.violated(`task ${task} of campaign ${campaign} has the result ${output} after ${before}`)
    results.set(task, output)
    if (output === correctResultDigest(task)) return
    const liars = this.#lies.get(campaign)?.get(output)?.size ?? 0
    if (this.#assurance !== 'adaptive' && liars <= this.#f)
      this.violated(
        `${liars} computers were enough for a wrong result of task ${task} in campaign ${campaign}`,
      )
  }

  /** Records that the requester has reopened a task, after which its result may change. */
  reopened(campaign: CampaignId, task: number): void {
    this.#results.get(campaign)?.delete(task)
  }

  /** Checks that accepted results survived a restart. */
  restored({ config, tasks }: CoordinatorState): void {
    for (const [task, output] of this.#results.get(config.campaign) ?? []) {
      const record = tasks[task]
      const outcome = record?.outcome
      const isReopened = record?.status === 'open' && record.delivered?.vote.output === output
      const isWithdrawn = record?.status === 'undecidable' && record.isWithdrawn
      // The crash may have come between the write that reopened the task and its effects.
      if (isReopened || isWithdrawn || record?.review.isCorrected) this.reopened(config.campaign, task)
      else if (outcome?.kind !== 'accepted' || outcome.vote.output !== output)
        this.violated(`after a restart campaign ${config.campaign} has lost the result of task ${task}`)
    }
  }

  ended(state: CoordinatorState, begunAt: Milliseconds, now: Milliseconds): void {
    const { config, tasks } = state
    const { counters } = this
    const { begun, done } = this.#computations.get(config.campaign) ?? { begun: 0, done: 0 }
    const results = tasks.flatMap(({ outcome, index }) =>
      outcome?.kind === 'accepted' ? [outcome.vote.output === correctResultDigest(index)] : [],
    )
    const wrong = results.filter((isRight) => !isRight).length
    const confidence = computeVerificationStats(state)
    const campaign = { tasks: tasks.length, accepted: results.length, wrong, begun, done, confidence }
    counters.addCampaign(campaign, now - begunAt, now >= this.#lastQuarter)
    this.#computations.delete(config.campaign)
    this.#lies.delete(config.campaign)
    this.#results.delete(config.campaign)
  }

  revoked(tokens: readonly string[], now: Milliseconds): void {
    this.counters.revocations++
    for (const token of tokens) this.#revoked.set(token, now)
  }

  revocationReceived(tokens: readonly string[], now: Milliseconds): void {
    for (const token of tokens) {
      const since = this.#revoked.get(token)
      if (since === undefined) continue
      this.#revoked.delete(token)
      this.counters.revocationDelays.push(now - since)
    }
  }
}

function getOr<Key, Value>(map: Map<Key, Value>, key: Key, make: () => Value): Value {
  const value = map.get(key) ?? make()
  map.set(key, value)
  return value
}
