import type { LeaseId, NodeId } from '@askee/core'
import type { CoordinatorStep } from '../../../packages/requester/src/coordinator/machine.ts'
import type { CoordinatorEvent } from '../../../packages/requester/src/coordinator/state/events.ts'
import type {
  CoordinatorState,
  LeaseRecord,
} from '../../../packages/requester/src/coordinator/state/state.ts'
import type { TraceEvent } from './replay.ts'

/** A message on the `askee:campaign` diagnostics channel. */
export interface CampaignMessage {
  readonly event: CoordinatorEvent
  readonly result: CoordinatorStep
}

/** Records a coordinator's steps per task as events of `Replication.tla`. Each answer is identified by its digest. */
export class CampaignRecorder {
  /** One trace per task. */
  readonly traces: TraceEvent[][] = []
  #leases = new Map<LeaseId, LeaseRecord>()
  #present = new Set<NodeId>()

  /** @param restored the state restored from the journal; undefined for a new campaign */
  constructor(restored?: CoordinatorState) {
    if (restored === undefined) return
    this.traces.push(...restored.tasks.map(() => []))
    this.#leases = leasesOf(restored)
    this.#present = presentIn(restored)
  }

  /** Records an event and the step that it caused. */
  record(event: CoordinatorEvent, { state, effects }: Pick<CoordinatorStep, 'state' | 'effects'>): void {
    while (this.traces.length < state.tasks.length) this.traces.push([])
    const before = this.#leases
    this.#leases = leasesOf(state)
    const present = presentIn(state)
    if (event.type === 'departed') present.delete(event.node)
    for (const node of present) if (!this.#present.has(node)) this.#writeAll('offered', node)
    this.#writeReturns(before)
    if (event.type === 'revealed') this.#writeReveals(event, before)
    for (const effect of effects) {
      if (effect.type === 'assign') this.#write(effect.task, 'assigned', effect.node)
      else if (effect.type === 'committed') this.#write(effect.task, 'committed', effect.node)
      else if (effect.type === 'lease-lost') {
        const isAway = this.#leases.get(effect.lease)?.away === true
        this.#write(effect.task, isAway ? 'missed' : 'lost', effect.node)
      } else if (effect.type === 'accepted') {
        this.#write(effect.task, 'accepted', '', effect.output)
      } else if (effect.type === 'undecidable') this.#write(effect.task, 'undecidable', '')
      else if (effect.type === 'accused') {
        this.#write(effect.accusation.task, 'accused', effect.accusation.node)
      }
    }
    this.#writeCancellations(before, effects)
    for (const node of this.#present) if (!present.has(node)) this.#writeAll('departed', node)
    this.#present = present
  }

  /**
   * Records each away lease that became active again or was dropped. The coordinator reports neither change, so this compares the
   * current leases with those in `before`.
   */
  #writeReturns(before: ReadonlyMap<LeaseId, LeaseRecord>): void {
    for (const { id, task, node, away, stage } of before.values()) {
      const now = this.#leases.get(id)
      if (away !== true || now?.away === true) continue
      if (now === undefined) this.#write(task, 'lost', node)
      else if (stage !== 'live' || now.stage === 'live') this.#write(task, 'returned', node)
    }
  }

  /** Records the running leases that were cancelled without being reported as lost. */
  #writeCancellations(before: ReadonlyMap<LeaseId, LeaseRecord>, effects: CoordinatorStep['effects']): void {
    const lost = new Set(effects.flatMap((effect) => (effect.type === 'lease-lost' ? [effect.lease] : [])))
    for (const { id, task, node, away, stage } of before.values()) {
      if (stage === 'live' && !away && !this.#leases.has(id) && !lost.has(id)) this.#write(task, 'lost', node)
    }
  }

  #writeReveals(
    { node, reveals }: CoordinatorEvent & { type: 'revealed' },
    before: ReadonlyMap<LeaseId, LeaseRecord>,
  ): void {
    for (const { lease: id, vote } of reveals) {
      const lease = before.get(id)
      if (lease?.node !== node || lease.stage !== 'asked') continue
      this.#write(lease.task, 'revealed', node, vote.output)
    }
  }

  #writeAll(event: string, node: string): void {
    for (const task of this.traces.keys()) this.#write(task, event, node)
  }

  #write(task: number, event: string, node: string, answer = ''): void {
    this.traces[task]?.push({ event, node, answer })
  }
}

function leasesOf({ leases }: CoordinatorState): Map<LeaseId, LeaseRecord> {
  return new Map([...leases.values()].map((lease) => [lease.id, { ...lease }]))
}

/** A node that pauses or refuses a lease gets no new work, but has not left while it holds other leases. */
function presentIn({ nodes }: CoordinatorState): Set<NodeId> {
  return new Set(Object.values(nodes).flatMap((node) => (node.present || node.inFlight > 0 ? [node.id] : [])))
}

/**
 * Serializes the requester's state for one task. After a restart, comparing these strings shows which step of the task's trace
 * the journal restored.
 */
export function serializeTaskState(state: CoordinatorState, task: number): string {
  const { leases = [], outcome } = state.tasks[task] ?? {}
  const votes = leases.map((id) => {
    const { node, stage, away, vote } = state.leases.get(id) ?? {}
    return [node, stage, away, vote?.output]
  })
  return JSON.stringify([...[...presentIn(state)].sort(), ...votes, ...(outcome ? [outcome.kind] : [])])
}

/**
 * Labels the answers in one task's trace as right or wrong. A commitment gets the label of the answer that its node later
 * reveals.
 */
export function labelAnswersByCorrectness(
  trace: readonly TraceEvent[],
  isRight: (output: string) => boolean,
): TraceEvent[] {
  const nameOf = (answer: unknown): string => (isRight(String(answer)) ? 'right' : 'wrong')
  return trace.map((event, i) => {
    if (event.event === 'revealed' || event.event === 'accepted')
      return { ...event, answer: nameOf(event.answer) }
    if (event.event !== 'committed') return event
    const later = trace.slice(i).find((one) => one.event === 'revealed' && one.node === event.node)
    return { ...event, answer: later === undefined ? 'right' : nameOf(later.answer) }
  })
}
