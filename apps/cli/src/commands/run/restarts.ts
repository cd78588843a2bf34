import { setTimeout as pause } from 'node:timers/promises'
import type { ControlClient } from '@askee/client'
import { errorCode } from '@askee/core'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printNote } from '../../terminal/output.ts'

/** How long to wait for the agent to come back, which is enough for an upgrade or a reboot. */
const RESTART_TIMEOUT_MS = 300_000
const POLL_MS = 500
const GONE = ['client/cut', 'client/unreachable']

/**
 * Runs `follow`, and runs it again whenever an agent restart interrupts it. Campaigns survive such restarts.
 * @throws AskeeError `client/unreachable` if the agent does not come back
 */
export async function retryAcrossAgentRestarts(
  client: Pick<ControlClient, 'status'>,
  follow: () => Promise<void>,
): Promise<void> {
  for (;;) {
    try {
      return await follow()
    } catch (error) {
      if (!GONE.includes(errorCode(error) ?? '')) throw error
      printNote(
        makeCommandsPasteable(
          'The agent has stopped. This command continues if you restart it within five minutes: askee agent',
        ),
      )
      await untilBack(client)
    }
  }
}

async function untilBack(client: Pick<ControlClient, 'status'>): Promise<void> {
  const end = performance.now() + RESTART_TIMEOUT_MS
  for (;;) {
    try {
      await client.status()
      return
    } catch (error) {
      if (!GONE.includes(errorCode(error) ?? '') || performance.now() > end) throw error
      await pause(POLL_MS)
    }
  }
}
