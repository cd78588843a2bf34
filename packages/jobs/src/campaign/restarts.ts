import { type AskeeError, errorCode, systemClock, systemTimers } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { type Emit, note } from '../events.ts'
import type { JobHost } from '../host.ts'

/** How long to wait for the agent to come back, which is enough for an upgrade or a reboot. */
const RESTART_TIMEOUT_MS = 300_000
const POLL_MS = 500
const GONE = ['client/cut', 'client/unreachable']

/**
 * Runs `work`, and runs it again whenever an agent restart interrupts it. Campaigns survive such restarts.
 * @param maxAttempts limits work that may itself be what breaks the connection or the agent
 * @throws AskeeError `client/unreachable` if the agent does not come back
 */
export async function retryAcrossAgentRestarts<T>(
  client: Pick<JobHost, 'status'>,
  work: () => Promise<T>,
  emit: Emit,
  maxAttempts = Number.POSITIVE_INFINITY,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work()
    } catch (error) {
      if (!GONE.includes(errorCode(error) ?? '') || attempt >= maxAttempts) throw error
      const { host } = (error as AskeeError).details as { host?: string }
      const text =
        host === undefined
          ? 'The agent has stopped. This command continues if you restart it within five minutes: askee agent'
          : `The connection to ${escapeTerminalText(host)} is lost. The job continues there. This command retries for five minutes; after that, repeat it.`
      emit(note('agent-stopped', text))
      await untilBack(client)
    }
  }
}

async function untilBack(client: Pick<JobHost, 'status'>): Promise<unknown> {
  const end = systemClock.monotonic() + RESTART_TIMEOUT_MS
  for (;;) {
    try {
      return await client.status()
    } catch (error) {
      if (!GONE.includes(errorCode(error) ?? '') || systemClock.monotonic() > end) throw error
      await systemTimers.sleep(POLL_MS)
    }
  }
}
