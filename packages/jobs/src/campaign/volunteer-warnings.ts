import type { AlarmView } from '@askee/client'
import { type Milliseconds, systemClock, systemTimers } from '@askee/core'
import { escapeTerminalText, shortNodeId } from '@askee/core/text'
import { type Emit, warning } from '../events.ts'
import type { JobHost } from '../host.ts'

const POLL_PERIOD: Milliseconds = 2000
/** Anybody can issue notices under ever new identities. */
const MAX_WARNINGS = 3
const MAX_ALARMS = 5
const MAX_EXPIRIES = 5
/** Expiries are days away, and listing them visits every volunteer. */
const EXPIRY_POLL_PERIOD: Milliseconds = 60_000

/**
 * Until it is disposed, emits the open alarms, the expiries, and other projects' warnings about this project's volunteers (TRU-6). It polls once
 * more at the end, because a volunteer may first become known during a short job.
 * @param reported the issuers whose warning the job has emitted
 */
export function reportVolunteerWarnings(
  client: Pick<JobHost, 'volunteerWarnings' | 'alarms' | 'expiries'>,
  emit: Emit,
  reported = new Set<string>(),
): AsyncDisposable {
  let polling: Promise<void> | undefined
  const reportedAlarms = new Set<string>()
  const reportAlarms = async (signal: AbortSignal): Promise<void> => {
    for (const alarm of await client.alarms(signal)) {
      if (reportedAlarms.has(alarm.id) || reportedAlarms.size >= MAX_ALARMS) continue
      reportedAlarms.add(alarm.id)
      emit(warning('open-alarm', describeAlarm(alarm)))
    }
  }
  const reportedExpiries = new Set<string>()
  let expiriesDueAt = 0
  const reportExpiries = async (signal: AbortSignal): Promise<void> => {
    if (systemClock.monotonic() < expiriesDueAt) return
    expiriesDueAt = systemClock.monotonic() + EXPIRY_POLL_PERIOD
    for (const { id, message } of await client.expiries(signal)) {
      if (reportedExpiries.has(id) || reportedExpiries.size >= MAX_EXPIRIES) continue
      reportedExpiries.add(id)
      emit(warning('expiry', escapeTerminalText(message)))
    }
  }
  const reportWarnings = async (signal: AbortSignal): Promise<void> => {
    const { warnings } = await client.volunteerWarnings(signal)
    for (const { issuer, message } of warnings) {
      if (reported.has(issuer) || reported.size >= MAX_WARNINGS) continue
      reported.add(issuer)
      emit(warning('reported-volunteer', message))
    }
  }
  const poll = (): Promise<void> => {
    if (polling !== undefined) return polling
    const timeout = new AbortController()
    const cancel = systemTimers.after(POLL_PERIOD, () => timeout.abort())
    // The job itself reports an agent that has stopped.
    polling = Promise.allSettled(
      [reportAlarms, reportExpiries, reportWarnings].map((report) => report(timeout.signal)),
    ).then(() => {
      cancel()
      polling = undefined
    })
    return polling
  }
  void poll()
  const stop = systemTimers.every(POLL_PERIOD, () => void poll())
  return {
    async [Symbol.asyncDispose]() {
      stop()
      await polling
      expiriesDueAt = 0
      await poll()
    },
  }
}

function describeAlarm({ kind, node, name, details: [evidence = ''] }: AlarmView): string {
  const computer = `${name === null ? 'computer' : JSON.stringify(name)} ${shortNodeId(node)}`
  const headline = kind.endsWith('-impostor')
    ? `another computer may be posing as ${computer}`
    : `an alarm about ${computer} is open`
  return escapeTerminalText(`${headline}. ${evidence.replace(/\.?$/, '.')} Decide with: askee alarms`)
}
