import type { ControlClient } from '@askee/client'
import { type Milliseconds, systemTimers } from '@askee/core'
import { type Emit, warning } from '../events.ts'

const POLL_PERIOD: Milliseconds = 2000
/** Anybody can issue notices under ever new identities. */
const MAX_WARNINGS = 3

/**
 * Until it is disposed, emits other projects' warnings about this project's volunteers (TRU-6). It polls once more at the end,
 * because a volunteer may first become known during a short job.
 * @param reported the issuers whose warning the job has emitted
 */
export function reportVolunteerWarnings(
  client: Pick<ControlClient, 'volunteerWarnings'>,
  emit: Emit,
  reported = new Set<string>(),
): AsyncDisposable {
  let polling: Promise<void> | undefined
  const report = async (): Promise<void> => {
    const timeout = new AbortController()
    const cancel = systemTimers.after(POLL_PERIOD, () => timeout.abort())
    const { warnings } = await client.volunteerWarnings(timeout.signal).finally(cancel)
    for (const { issuer, message } of warnings) {
      if (reported.has(issuer) || reported.size >= MAX_WARNINGS) continue
      reported.add(issuer)
      emit(warning('reported-volunteer', message))
    }
  }
  const poll = (): Promise<void> => {
    // An older agent lacks the route, and the job itself reports an agent that has stopped.
    polling ??= report()
      .catch(() => undefined)
      .finally(() => {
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
      await poll()
    },
  }
}
