import { setTimeout as pause } from 'node:timers/promises'
import type { ControlClient } from '@askee/client'
import { errorCode } from '@askee/core'
import { printNote } from '../../terminal/output.ts'

/** Longer than an upgrade or a start of the machine's services takes. */
const PATIENCE_MS = 300_000
const LOOK_AGAIN_MS = 500
const GONE = ['client/cut', 'client/unreachable']

/**
 * Goes on with `follow` when the agent was started again: it has kept its campaigns.
 * @throws AskeeError `client/unreachable` when it stays away
 */
export async function throughRestarts(
  client: Pick<ControlClient, 'status'>,
  follow: () => Promise<void>,
): Promise<void> {
  for (;;) {
    try {
      return await follow()
    } catch (error) {
      if (!GONE.includes(errorCode(error) ?? '')) throw error
      printNote(
        'The agent has stopped. This command continues if you restart it within five minutes: askee agent',
      )
      await untilBack(client)
    }
  }
}

async function untilBack(client: Pick<ControlClient, 'status'>): Promise<void> {
  const end = performance.now() + PATIENCE_MS
  for (;;) {
    try {
      await client.status()
      return
    } catch (error) {
      if (!GONE.includes(errorCode(error) ?? '') || performance.now() > end) throw error
      await pause(LOOK_AGAIN_MS)
    }
  }
}
