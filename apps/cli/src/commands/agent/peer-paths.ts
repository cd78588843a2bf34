import { type ControlClient, isBlockedPath, type NodeStatusView } from '@askee/client'
import { systemClock, systemTimers } from '@askee/core'
import { SECOND } from '@askee/core/units'
import { formatCount } from '../../terminal/count.ts'
import { escapeTerminalText, printNote } from '../../terminal/output.ts'

/** Longer than one attempt at a direct connection. */
const ATTEMPT_TIMEOUT = 45 * SECOND

/** Names the cause and the remedy if a limited relay is the only path to some peers. */
export function describeBlockedPeers({
  blockedPeers,
}: Pick<NodeStatusView, 'blockedPeers'>): string | undefined {
  if (blockedPeers === undefined) return undefined
  const { text, remedy = '' } = blockedPeers.example
  return escapeTerminalText(
    `Tasks cannot pass between this computer and ${formatCount(blockedPeers.count, 'peer')} (${text}). ${remedy}`,
  )
}

/** Waits while a limited relay is the only path to the peer. Returns the problem if no direct connection results. */
export async function waitForDirectPath(
  client: Pick<ControlClient, 'status'>,
  peer: string,
): Promise<string | undefined> {
  const deadline = systemClock.monotonic() + ATTEMPT_TIMEOUT
  for (let polls = 0; systemClock.monotonic() < deadline; polls++) {
    const path = (await client.status()).paths.find(({ node }) => node === peer)
    if (path?.kind !== 'signaling') break
    if (isBlockedPath(path)) return describeBlockedPeers({ blockedPeers: { count: 1, example: path } })
    if (polls === 0) printNote('Trying a direct connection to the project…')
    await systemTimers.sleep(SECOND)
  }
  return undefined
}
