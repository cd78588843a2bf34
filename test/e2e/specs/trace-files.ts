import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { labelAnswersByCorrectness } from './campaign-recorder.ts'
import type { TraceEvent, TraceRecording } from './replay.ts'

/**
 * The names of two special events in a trace file. A `known` event holds the requester's current state. A `restored` event holds
 * the state that a restarted requester read from its journal.
 */
export const REQUESTER_STATE_EVENT = 'known'
export const RESTORED_STATE_EVENT = 'restored'

/**
 * Reads the traces that `tracer.ts` wrote for one specification. If the requester restarted, a task's trace continues from the
 * last step in the journal. Steps after that one are dropped, because the requester never reported them to anyone.
 * @param include selects traces by campaign and task, or by consent; default: all
 * @throws Error if a journal restored a state that never existed
 */
export function readTraces(
  folder: string,
  specification: string,
  include: (of: string) => boolean = () => true,
): TraceEvent[][] {
  const traces = new Map<string, { readonly events: TraceEvent[]; readonly known: Map<string, number> }>()
  for (const file of readdirSync(folder).sort()) {
    for (const line of readFileSync(join(folder, file), 'utf8').trim().split('\n')) {
      const { specification: its, of, ...event } = JSON.parse(line)
      if (its !== specification || !include(of)) continue
      const trace = traces.get(of) ?? { events: [], known: new Map([['[]', 0]]) }
      traces.set(of, trace)
      const { events, known } = trace
      if (event.event === REQUESTER_STATE_EVENT) known.set(event.known, events.length)
      else if (event.event === RESTORED_STATE_EVENT) {
        const kept = known.get(event.known)
        if (kept === undefined) throw new Error(`${of} never was as its journal has it: ${event.known}`)
        for (const [state, length] of known) if (length > kept) known.delete(state)
        events.splice(kept, events.length, { event: 'restarted', node: '', answer: '' })
      } else events.push(event)
    }
  }
  return [...traces.values()].map(({ events }) => events)
}

/** Labels each answer in the traces as right or wrong, by comparing it with the answer of a node that is not in `liars`. */
export function labelAnswersUsingHonestNodes(
  traces: TraceRecording['traces'],
  liars: readonly string[],
): TraceEvent[][] {
  return traces.map((trace) => {
    const honest = trace.find(({ event, node }) => event === 'revealed' && !liars.includes(String(node)))
    return labelAnswersByCorrectness(trace, (output) => output === honest?.answer)
  })
}
