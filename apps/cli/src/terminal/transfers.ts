import type { TransferView } from '@askee/client'
import { formatBitRate, formatDataSize } from '@askee/core/text'

const LIMITS: Readonly<Record<TransferView['limit'], string>> = {
  line: 'limited by the network',
  consent: 'limited by the consent',
  paused: 'paused by the volunteer or its rules',
  queued: 'queued behind other transfers',
  stalled: 'stalled',
}

/** Formats a transfer, as in `sending a result: 5 MB of 30 MB at 1.9 Mbit/s, limited by the network`. */
export function formatTransfer(transfer: TransferView): string {
  const { direction, bytes, totalBytes, bytesPerSecond, limit } = transfer
  const total = totalBytes === 0 ? '' : ` of ${formatDataSize(totalBytes)}`
  const rate = limit === 'line' || limit === 'consent' ? ` at ${formatBitRate(bytesPerSecond)}` : ''
  return `${direction === 'upload' ? 'sending' : 'receiving'} ${nameOf(transfer)}: ${formatDataSize(bytes)}${total}${rate}, ${LIMITS[limit]}`
}

function nameOf({ kind, count }: TransferView): string {
  if (kind === 'shared-data') return 'shared data'
  if (kind === 'program') return count === 1 ? 'the program' : `the program (${count} transfers)`
  return count === 1 ? `${kind === 'input' ? 'an' : 'a'} ${kind}` : `${count} ${kind}s`
}
