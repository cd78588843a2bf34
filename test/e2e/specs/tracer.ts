/**
 * Preload this module into an agent to record the steps of its state machines as events of the specifications. Each process
 * writes its own file, with one event per line.
 *
 *     ASKEE_TRACES=/tmp/traces NODE_OPTIONS=--import=$PWD/test/e2e/specs/tracer.ts askee agent
 */
import { subscribe } from 'node:diagnostics_channel'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { type CampaignMessage, CampaignRecorder, serializeTaskState } from './campaign-recorder.ts'
import { type GovernorMessage, GovernorRecorder } from './governor-recorder.ts'
import { RefereeRecorder } from './referee-recorder.ts'
import type { TraceEvent } from './replay.ts'
import { REQUESTER_STATE_EVENT, RESTORED_STATE_EVENT } from './trace-files.ts'

const file = join(process.env.ASKEE_TRACES ?? '.', `${Date.now()}-${process.pid}.ndjson`)
/** Maximum size of the trace file, in characters. Later events are dropped. */
const MAX_LENGTH = 64_000_000
let length = 0

/** Number of events already written, per trace. */
const written = new Map<string, number>()

/** Appends the events of a trace that have not been written yet. */
function write(specification: string, of: string, trace: readonly TraceEvent[]): void {
  const id = `${specification}/${of}`
  append(specification, of, trace.slice(written.get(id) ?? 0))
  written.set(id, trace.length)
}

function append(specification: string, of: string, events: readonly TraceEvent[]): void {
  const lines = events.map((event) => `${JSON.stringify({ specification, of, ...event })}\n`).join('')
  length += lines.length
  if (lines !== '' && length <= MAX_LENGTH) appendFileSync(file, lines)
}

const campaigns = new Map<string, CampaignRecorder>()
/** The last serialized state of each task. */
const knowledge = new Map<string, string>()
subscribe('askee:campaign', (message) => {
  const { event, result } = message as CampaignMessage
  const { state } = result
  const { campaign } = state.config
  // The campaign began in an earlier process.
  const isRestored = event.type === 'resumed'
  const recorder = campaigns.get(campaign) ?? new CampaignRecorder(isRestored ? state : undefined)
  campaigns.set(campaign, recorder)
  if (!isRestored) recorder.record(event, result)
  for (const [task, trace] of recorder.traces.entries()) {
    const of = `${campaign}/${task}`
    write('ReplicationTrace', of, trace)
    const known = serializeTaskState(state, task)
    if (knowledge.get(of) === known) continue
    knowledge.set(of, known)
    append('ReplicationTrace', of, [
      { event: isRestored ? RESTORED_STATE_EVENT : REQUESTER_STATE_EVENT, known },
    ])
  }
})

const refereed = new Map<string, RefereeRecorder>()
subscribe('askee:campaign', (message) => {
  const { event, result } = message as CampaignMessage
  const { campaign, referee } = result.state.config
  if (referee === undefined) return
  const recorder = refereed.get(campaign) ?? new RefereeRecorder()
  refereed.set(campaign, recorder)
  recorder.record(event, result.effects)
  write('RefereeTrace', campaign, recorder.trace)
})

const governor = new GovernorRecorder()
subscribe('askee:governor', (message) => {
  governor.record(message as GovernorMessage)
  write('GovernorTrace', String(process.pid), governor.trace)
})

/**
 * Events that the specification does not model. `killed` can be left out, because the trace already has the change of consent
 * that caused the task to be killed.
 */
const IGNORED_EVENTS: ReadonlySet<string> = new Set([
  'used',
  'erased',
  'told',
  'killed',
  'checkpointed',
  'fault',
])
const consents = new Map<string, TraceEvent[]>()
const tasks = new Map<object, string>()
subscribe('askee:consent', (message) => {
  const { consent, act, request } = message as { consent: string; act: string; request?: object }
  if (IGNORED_EVENTS.has(act)) return
  const trace = consents.get(consent) ?? []
  consents.set(consent, trace)
  if (request !== undefined && !tasks.has(request)) tasks.set(request, `task ${tasks.size}`)
  const task = request && tasks.get(request)
  trace.push({ event: act === 'completed' ? 'finished' : act, ...(task && { task }) })
  write('ConsentTrace', consent, trace)
})
