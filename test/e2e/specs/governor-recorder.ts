import type { Timestamp } from '@askee/core'
import type { GovernorStep } from '../../../packages/idle/src/governor/machine.ts'
import type { GovernorEvent, GovernorState, ReasonSource } from '../../../packages/idle/src/governor/state.ts'
import { runAnywayExpiry } from '../../../packages/idle/src/governor/verdict.ts'
import type { TraceEvent } from './replay.ts'

/** The sources from which the governor can receive a reason not to work. */
export const STOP_REASON_SOURCES = [
  'consent',
  'stop',
  'safety',
  'rules',
] as const satisfies readonly ReasonSource[]

const OVERRIDE_EVENTS: Readonly<Record<string, string>> = {
  Pause: 'paused',
  Finish: 'finish',
  RunAnyway: 'anyway',
  Resume: 'resumed',
}

/** A message on the `askee:governor` diagnostics channel. */
export interface GovernorMessage {
  readonly before: GovernorState
  readonly event: GovernorEvent
  readonly result: GovernorStep
}

/** Records the governor's steps as events of `Governor.tla`. */
export class GovernorRecorder {
  readonly trace: TraceEvent[] = []
  #override = 'none'
  #objections = new Map<string, string>()
  #running = 0

  record({ before, event, result: { state } }: GovernorMessage): void {
    const { now } = event
    const events: { event: string; source?: string; act?: string }[] = []
    const spoken = OVERRIDE_EVENTS[event.type]
    // An override expires at the next evaluation, and a new override replaces the old one.
    const ended = nameOf({ ...state, wish: before.wish }, now)
    if (ended !== this.#override && this.#override !== 'none') events.push({ event: 'lapsed' })
    if (spoken !== undefined) events.push({ event: spoken })
    for (const source of STOP_REASON_SOURCES) {
      const act = strictest(state, source, now)
      if ((this.#objections.get(source) ?? 'none') !== act) events.push({ event: 'reported', source, act })
      this.#objections.set(source, act)
    }
    for (let i = this.#running; i < state.running; i++) events.push({ event: 'begun' })
    if (state.running < this.#running) {
      const isKilled = before.verdict.admitted === 'nothing'
      const count = isKilled ? 1 : this.#running - state.running
      for (let i = 0; i < count; i++) events.push({ event: isKilled ? 'killed' : 'ended' })
    }
    this.#running = state.running
    this.#override = nameOf(state, now)
    const admitted = state.verdict.admitted
    for (const [index, one] of events.entries()) {
      const isLast = index === events.length - 1
      this.trace.push({ source: '', act: '', ...one, admitted: isLast ? admitted : '' })
    }
  }
}

function nameOf({ wish }: Pick<GovernorState, 'wish'>, now: Timestamp): string {
  if (wish === null) return 'none'
  if (wish.type === 'finish') return runAnywayExpiry(wish, now) === null ? 'finish' : 'finish anyway'
  return wish.until !== null && now >= wish.until ? 'none' : wish.type
}

function strictest({ reported }: GovernorState, source: ReasonSource, now: Timestamp): string {
  const acts = (reported[source] ?? [])
    .filter(({ until }) => until === null || now < until)
    .map(({ action }) => action)
  return ['stop', 'freeze', 'finish'].find((act) => acts.includes(act as never)) ?? 'none'
}
