import type { LeaseId, NodeId } from '@askee/core'
import type { CoordinatorStep } from '../../../packages/requester/src/coordinator/machine.ts'
import type { CoordinatorEvent } from '../../../packages/requester/src/coordinator/state/events.ts'
import { soleLeaseOf } from '../../../packages/requester/src/coordinator/state/task.ts'
import type { Vote } from '../../../packages/requester/src/coordinator/state/types.ts'
import type { TraceEvent } from './replay.ts'

/** One lease, which `Adaptive.tla` models as a task. `number` is the lease's position among all leases of the same node. */
interface LeaseTask {
  readonly number: number
  readonly node: NodeId
  readonly task: number
  /** Whether this lease is the task's only replica. */
  isUnreplicated: boolean
}

/** Records how one adaptive campaign treats each node's answers, as events of `Adaptive.tla`. */
export class AdaptiveCampaignRecorder {
  readonly #isRight: (vote: Vote) => boolean
  readonly #parts = new Map<LeaseId, LeaseTask>()
  readonly #traces = new Map<NodeId, TraceEvent[]>()
  /**
   * Leases whose answer is wrong. A lease is added when its node reveals the answer, because the earlier commitment is only a
   * hash.
   */
  readonly #wrong = new Set<string>()

  constructor(isRight: (vote: Vote) => boolean) {
    this.#isRight = isRight
  }

  record(event: CoordinatorEvent, { state, effects }: CoordinatorStep): void {
    if (event.type === 'revealed') {
      for (const { lease, vote } of event.reveals) {
        const part = this.#parts.get(lease)
        if (part === undefined) continue
        if (!this.#isRight(vote)) this.#wrong.add(`${part.node}/${part.number}`)
        if (part.isUnreplicated) this.#write(part, 'revealed')
      }
    }
    for (const effect of effects) {
      if (effect.type === 'committed') this.#write(this.#parts.get(effect.lease), 'committed')
    }
    for (const [lease, part] of this.#parts) {
      if (!part.isUnreplicated || soleLeaseOf(state.tasks[part.task]) === lease) continue
      part.isUnreplicated = false
      this.#write(part, 'checked')
    }
    for (const effect of effects) {
      if (effect.type === 'assign') {
        const { lease, node, task } = effect
        const trace = this.#traces.get(node) ?? []
        this.#traces.set(node, trace)
        const number = new Set(trace.map((one) => one.task)).size + 1
        const part = { number, node, task, isUnreplicated: soleLeaseOf(state.tasks[task]) === lease }
        this.#parts.set(lease, part)
        this.#write(part, part.isUnreplicated ? 'assigned' : 'checked')
      } else if (effect.type === 'settle' && effect.outcome !== 'cancelled') {
        const part = this.#parts.get(effect.lease)
        if (part === undefined) continue
        const outcome = state.tasks[part.task]?.outcome
        const answer = outcome?.kind === 'accepted' && this.#isRight(outcome.vote) ? 'right' : 'wrong'
        this.#write(part, part.isUnreplicated ? 'taken' : 'decided', { answer })
        this.#parts.delete(effect.lease)
      }
    }
  }

  /** Returns one trace per node. */
  traces(): TraceEvent[][] {
    return [...this.#traces].map(([node, trace]) => {
      let hasTurned = false
      return trace.flatMap((event) => {
        if (event.event !== 'committed') return [event]
        const turns = !hasTurned && this.#wrong.has(`${node}/${event.task}`)
        hasTurned ||= turns
        const committed = { ...event, answer: hasTurned ? 'wrong' : 'right' }
        return turns ? [{ event: 'turned' }, committed] : [committed]
      })
    })
  }

  #write(part: LeaseTask | undefined, event: string, more: Readonly<Record<string, string>> = {}): void {
    if (part !== undefined) this.#traces.get(part.node)?.push({ event, task: part.number, ...more })
  }
}
