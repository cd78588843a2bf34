import { estimateTransferTime, type TransferView } from '@askee/client'
import { formatDataSize, formatDuration } from '@askee/core/text'

const LIMITS: Readonly<Record<TransferView['limit'], string>> = {
  line: 'limited by the network',
  consent: 'limited by the consent',
  paused: 'paused by the volunteer or its rules',
  queued: 'queued behind other transfers',
  stalled: 'stalled',
}

/** Formats a transfer, as in `sending a result: 5 MB of 30 MB, about 1m45s left, limited by the network`. */
export function formatTransfer(transfer: TransferView): string {
  const { direction, bytes, totalBytes, limit } = transfer
  const total = totalBytes === 0 ? '' : ` of ${formatDataSize(totalBytes)}`
  const time = estimateTransferTime(transfer)
  const left = time === undefined ? '' : `, about ${formatDuration(Math.max(1000, time))} left`
  return `${direction === 'upload' ? 'sending' : 'receiving'} ${nameOf(transfer)}: ${formatDataSize(bytes)}${total}${left}, ${LIMITS[limit]}`
}

function nameOf({ kind, count }: TransferView): string {
  if (kind === 'shared-data') return 'shared data'
  if (kind === 'program') return count === 1 ? 'the program' : `the program (${count} transfers)`
  return count === 1 ? `${kind === 'input' ? 'an' : 'a'} ${kind}` : `${count} ${kind}s`
}
