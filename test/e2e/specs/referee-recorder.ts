import type { LeaseId } from '@askee/core'
import type {
  CoordinatorEffect,
  CoordinatorEvent,
} from '../../../packages/requester/src/coordinator/state/events.ts'
import type { TraceEvent, TraceRecording } from './replay.ts'

/** Records a coordinator's steps as events of `Referee.tla`. Each answer is identified by its digest. */
export class RefereeRecorder {
  readonly trace: TraceEvent[] = []
  readonly #tasks = new Map<LeaseId, number>()
  /** Leases whose answers the requester has asked for and still awaits. */
  readonly #asked = new Set<LeaseId>()

  record(event: CoordinatorEvent, effects: readonly CoordinatorEffect[]): void {
    if (event.type === 'refereed' && event.reference !== null) this.#write('computed', event.task)
    if (event.type === 'revealed') {
      for (const { lease, vote } of event.reveals) {
        if (this.#asked.delete(lease))
          this.#write('answered', this.#tasks.get(lease), event.node, vote.output)
      }
    }
    for (const effect of effects) {
      if (effect.type === 'assign') this.#tasks.set(effect.lease, effect.task)
      else if (effect.type === 'reveal') this.#asked.add(effect.lease)
      else if (effect.type === 'lease-lost' || effect.type === 'settle') this.#asked.delete(effect.lease)
      else if (effect.type === 'accepted') this.#write('accepted', effect.task, '', effect.output)
      else if (effect.type === 'reopened' || effect.type === 'undecidable')
        this.#write(effect.type, effect.task)
      else if (effect.type === 'finished') this.#write('finished')
      else if (effect.type === 'accused') {
        const { task, node, proof } = effect.accusation
        this.#write(proof === undefined ? 'accused' : 'bisected', task, node)
      }
    }
  }

  #write(event: string, task = 0, node = '', answer = ''): void {
    this.trace.push({ event, task, node, answer })
  }
}

/**
 * Prepares campaign traces for checking against `Referee.tla`. All campaigns must have f = 1 and the same number of tasks.
 *
 * @param isRight whether an output is the correct one for a task
 */
export function createRefereeRecording(
  traces: TraceRecording['traces'],
  liars: readonly string[],
  isRight: (output: string, task: number) => boolean,
): TraceRecording {
  const events = traces.flat()
  const tasks = [...new Set(events.map(({ task }) => Number(task)))]
  const nodes = [...new Set(events.flatMap(({ node }) => (node === '' ? [] : [String(node)])))]
  const label = ({ answer, task }: TraceEvent): string =>
    answer === '' || isRight(String(answer), Number(task)) ? 'right' : 'wrong'
  return {
    specification: 'RefereeTrace',
    // Short tasks may exceed the referee's share, so the budget is no limit here.
    constants: { Tasks: tasks, Nodes: nodes, Liars: liars, F: 1, Budget: tasks.length + 1 },
    invariants: [
      'HonestNeverAccused',
      'OneHonestAnswerSuffices',
      'NoResultRestsOnCaughtLiars',
      'RefereeIsRight',
    ],
    traces: traces.map((trace) => trace.map((event) => ({ ...event, answer: label(event) }))),
  }
}
