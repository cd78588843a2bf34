import type { TransferView } from './api/transfers.ts'

/**
 * The milliseconds that a moving transfer still needs, or undefined if that is unknown. Displays show this instead of the rate,
 * which counts the data before compression and can therefore exceed the consent's bandwidth limit.
 */
export function estimateTransferTime({
  bytes,
  totalBytes,
  bytesPerSecond,
  limit,
}: TransferView): number | undefined {
  const isMoving = (limit === 'line' || limit === 'consent') && bytesPerSecond > 0
  return isMoving && bytes < totalBytes ? (1000 * (totalBytes - bytes)) / bytesPerSecond : undefined
}
