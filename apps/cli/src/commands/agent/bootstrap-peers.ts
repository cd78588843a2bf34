import type { NodeStatusView } from '@askee/client'
import { escapeTerminalText } from '../../terminal/output.ts'

/**
 * Formats the bootstrap peers for `status` and `doctor`, with an error and a remedy for each that is not connected.
 * @param connected the number of connected peers
 * @param width the width of the label column
 */
export function formatBootstrapPeers(
  firstPeers: NodeStatusView['firstPeers'],
  connected: number,
  width: number,
): string[] {
  const indent = ' '.repeat(width)
  if (firstPeers.length === 0 && connected === 0) {
    return [
      `${indent}no first peer is known: only agents on the local network are found. Open an invitation, or start the agent with --bootstrap ADDRESS`,
    ]
  }
  return firstPeers.flatMap(({ address, state, error = '', remedy = '' }) =>
    state === 'failed'
      ? [
          `${'NETWORK'.padEnd(width)}first peer ${escapeTerminalText(address)}`,
          `${indent}cannot be reached: ${escapeTerminalText(error)}`,
          `${indent}${remedy}`,
        ]
      : [`${indent}first peer ${escapeTerminalText(address)}: ${state}`],
  )
}
