import { mishapOf } from '@askee/compute'
import type { CoordinatorEffect } from '@askee/compute/machines'
import type { Milliseconds, NodeId, TaskId, Timestamp } from '@askee/core'
import {
  applyFault,
  applyObservation,
  initialTrustState,
  MIN_FAMILIAR_RESULTS,
  mayWork,
  type Observation,
  reputationOf,
  resetAccuracy,
  type TrustState,
  trustStateAt,
} from '@askee/trust'

interface NodeRecord {
  standing: TrustState
  /** The reputation, cached until the trust state changes. */
  reputation: number | null
  judged: number
  word: NodeId | null
}

/** Leases that a node loses within this time count as one failure. */
const FAILURE_WINDOW: Milliseconds = 1000

/** One requester's trust in its volunteers: the real trust rules over an in-memory table. */
export class TrustTable {
  readonly #nodes = new Map<NodeId, NodeRecord>()
  readonly trusted = new Set<NodeId>()
  readonly familiar = new Set<NodeId>()
  readonly stopped = new Set<NodeId>()
  #recentFailures = { since: 0, nodes: new Set<NodeId>() }

  reputation(node: NodeId, now: Timestamp): number {
    const known = this.#recordOf(node, now)
    known.reputation ??= reputationOf(known.standing.evidence)
    return known.reputation
  }

  mayWork(node: NodeId, now: Timestamp): boolean {
    const known = this.#nodes.get(node)
    if (known !== undefined && this.stopped.has(node))
      this.#update(node, known, trustStateAt(known.standing, now))
    return !this.stopped.has(node)
  }

  /** Updates trust from an effect of the coordinator. */
  learn(effect: CoordinatorEffect, now: Timestamp): void {
    if (effect.type === 'committed') this.#observe(effect.node, 'finished', now)
    else if (effect.type === 'judged' && effect.verdict === 'agreed') this.#observe(effect.node, 'right', now)
    else if (effect.type === 'lease-lost') {
      const mishap = mishapOf(effect.reason)
      if (mishap !== undefined && this.#isNew(effect.node, now)) this.#observe(effect.node, mishap, now)
    } else if (effect.type === 'accused') {
      const { node, offence, evidence } = effect.accusation
      // In the simulation, a signed document is represented by its signer's id.
      const judges = (evidence as readonly string[] as readonly NodeId[]).filter((judge) => judge !== node)
      this.#accuse(node, offence, judges, now)
    }
  }

  #isNew(node: NodeId, now: Timestamp): boolean {
    if (now - this.#recentFailures.since >= FAILURE_WINDOW)
      this.#recentFailures = { since: now, nodes: new Set() }
    if (this.#recentFailures.nodes.has(node)) return false
    this.#recentFailures.nodes.add(node)
    return true
  }

  #recordOf(node: NodeId, now: Timestamp): NodeRecord {
    const known = this.#nodes.get(node) ?? {
      standing: initialTrustState(now),
      reputation: null,
      judged: 0,
      word: null,
    }
    this.#nodes.set(node, known)
    return known
  }

  #observe(node: NodeId, observation: Exclude<Observation, 'wrong'>, now: Timestamp): void {
    const known = this.#recordOf(node, now)
    if (observation === 'right') known.judged++
    this.#update(node, known, applyObservation(known.standing, observation, now))
  }

  #accuse(
    node: NodeId,
    offence: 'wrong-result' | 'broken-commitment',
    judges: readonly NodeId[],
    now: Timestamp,
  ): void {
    const known = this.#recordOf(node, now)
    known.judged++
    const before = { standing: trustStateAt(known.standing, now), word: known.word }
    const isStopping = (judge: NodeId): boolean => this.#stoppedBy(judge, now).length > 0
    const fault = { offence, judges, task: '' as TaskId }
    const { standing, word } = applyFault(before, fault, isStopping, now)
    known.word = word
    this.#update(node, known, standing)
    if (mayWork(standing)) return
    for (const other of this.#stoppedBy(node, now)) {
      const pardoned = this.#recordOf(other, now)
      pardoned.word = null
      this.#update(other, pardoned, resetAccuracy(pardoned.standing, now))
    }
  }

  #stoppedBy(judge: NodeId, now: Timestamp): NodeId[] {
    return [...this.stopped].filter((node) => {
      const { word, standing } = this.#recordOf(node, now)
      return word === judge && trustStateAt(standing, now).zone === 'quarantined'
    })
  }

  #update(node: NodeId, known: NodeRecord, standing: TrustState): void {
    known.standing = standing
    known.reputation = null
    const put = (set: Set<NodeId>, isIn: boolean): unknown => (isIn ? set.add(node) : set.delete(node))
    put(this.trusted, standing.zone === 'trusted')
    put(this.stopped, !mayWork(standing))
    if (known.judged >= MIN_FAMILIAR_RESULTS) this.familiar.add(node)
  }
}
