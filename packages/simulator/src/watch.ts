import type { CoordinatorState } from '@askee/compute/machines'
import { AskeeError, type CampaignId, type Digest, type Milliseconds, type NodeId } from '@askee/core'
import { rightAnswer } from './conduct.ts'
import { DonatedTime } from './long-tasks.ts'

/** What happened in a run, as far as a report tells it. */
export interface Tally {
  tasks: number
  accepted: number
  wrongAccepted: number
  undecided: number
  /** Tasks that machines began to compute. */
  replicas: number
  /** Those without an answer: their machines went, or were used or out of reach for too long. */
  lost: number
  /** Tasks and replicas of campaigns that ended in the last quarter. */
  late: { tasks: number; replicas: number }
  revocations: number
  /** From a revocation until its requester knows. */
  readonly told: Milliseconds[]
  /** Until all nodes that are on know one. */
  readonly spread: Milliseconds[]
  /** Requests and answers, and the bytes in them. */
  messages: number
  bytes: number
}

/** Looks at everything that the nodes do and ends the run when a promise is broken. */
export class Watch {
  readonly tally: Tally = {
    tasks: 0,
    accepted: 0,
    wrongAccepted: 0,
    undecided: 0,
    replicas: 0,
    lost: 0,
    late: { tasks: 0, replicas: 0 },
    revocations: 0,
    told: [],
    spread: [],
    messages: 0,
    bytes: 0,
  }
  readonly donatedTime = new DonatedTime()
  readonly accusedNodes = new Set<NodeId>()
  readonly liars = new Set<NodeId>()
  readonly #f: number
  readonly #assurance: 'strict' | 'adaptive'
  readonly #lastQuarter: Milliseconds
  /** Who gave each wrong answer of a campaign that runs. */
  readonly #lies = new Map<CampaignId, Map<Digest, Set<NodeId>>>()
  /** What was shown as results of a campaign that runs. */
  readonly #results = new Map<CampaignId, Map<number, Digest>>()
  readonly #revoked = new Map<string, Milliseconds>()
  readonly #computations = new Map<CampaignId, { begun: number; done: number }>()

  /** @param f what the requesters were told to tolerate */
  constructor(f: number, assurance: 'strict' | 'adaptive', lastQuarter: Milliseconds) {
    this.#f = f
    this.#assurance = assurance
    this.#lastQuarter = lastQuarter
  }

  /** @throws AskeeError `simulate/violated` */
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

  /** CMP-3: with at most f wrong nodes among the voters every result is right. */
  accepted(campaign: CampaignId, task: number, output: Digest): void {
    const results = getOr(this.#results, campaign, () => new Map<number, Digest>())
    const before = results.get(task)
    if (before !== undefined && before !== output)
      this.violated(`task ${task} of campaign ${campaign} has the result ${output} after ${before}`)
    results.set(task, output)
    if (output === rightAnswer(task)) return
    this.tally.wrongAccepted++
    const liars = this.#lies.get(campaign)?.get(output)?.size ?? 0
    if (this.#assurance === 'strict' && liars <= this.#f)
      this.violated(`${liars} nodes were enough for a wrong result of task ${task} in campaign ${campaign}`)
  }

  accused(node: NodeId): void {
    this.accusedNodes.add(node)
  }

  /** What was shown stays so, whatever becomes of the process. */
  restored({ config, tasks }: CoordinatorState): void {
    for (const [task, output] of this.#results.get(config.campaign) ?? []) {
      const outcome = tasks[task]?.outcome
      if (outcome?.kind !== 'accepted' || outcome.vote.output !== output)
        this.violated(`after a restart campaign ${config.campaign} has lost the result of task ${task}`)
    }
  }

  ended({ config, tasks }: CoordinatorState, now: Milliseconds): void {
    const { tally } = this
    const { begun, done } = this.#computations.get(config.campaign) ?? { begun: 0, done: 0 }
    const accepted = tasks.filter(({ outcome }) => outcome?.kind === 'accepted').length
    tally.tasks += tasks.length
    tally.accepted += accepted
    tally.undecided += tasks.length - accepted
    tally.replicas += begun
    tally.lost += begun - done
    if (now >= this.#lastQuarter) {
      tally.late.tasks += tasks.length
      tally.late.replicas += begun
    }
    this.#computations.delete(config.campaign)
    this.#lies.delete(config.campaign)
    this.#results.delete(config.campaign)
  }

  revoked(tokens: readonly string[], now: Milliseconds): void {
    this.tally.revocations++
    for (const token of tokens) this.#revoked.set(token, now)
  }

  told(tokens: readonly string[], now: Milliseconds): void {
    for (const token of tokens) {
      const since = this.#revoked.get(token)
      if (since === undefined) continue
      this.#revoked.delete(token)
      this.tally.told.push(now - since)
    }
  }
}

function getOr<Key, Value>(map: Map<Key, Value>, key: Key, make: () => Value): Value {
  const value = map.get(key) ?? make()
  map.set(key, value)
  return value
}
