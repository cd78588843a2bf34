import { z } from 'zod'

/** What can keep a transfer from going faster. Of several transfers' limits, the first in this list is shown. */
const TRANSFER_LIMITS = ['line', 'consent', 'queued', 'paused', 'stalled'] as const

/** The sum of the unfinished transfers of one kind and direction. */
const transferSchema = z.object({
  /** The direction as seen from this agent. */
  direction: z.enum(['upload', 'download']),
  kind: z.enum(['program', 'input', 'shared-data', 'result', 'checkpoint']),
  count: z.int(),
  bytes: z.number(),
  /** The sizes that are known so far. It is 0 if none is. */
  totalBytes: z.number(),
  /** The rate at which `bytes` grows. Both count the data before compression. */
  bytesPerSecond: z.number(),
  limit: z.enum(TRANSFER_LIMITS),
})
export type TransferView = z.output<typeof transferSchema>

/** The largest come first. Omitted if there are none. */
export const transfersSchema = z.array(transferSchema).optional()

/** Sums transfers by kind and direction, and returns the largest sums first. */
export function sumTransfers(
  transfers: readonly (Omit<TransferView, 'count'> & { readonly count?: number })[],
): TransferView[] {
  const sums = new Map<string, TransferView>()
  for (const { direction, kind, count = 1, bytes, totalBytes, bytesPerSecond, limit } of transfers) {
    const key = `${direction}/${kind}`
    const sum = sums.get(key) ?? {
      direction,
      kind,
      count: 0,
      bytes: 0,
      totalBytes: 0,
      bytesPerSecond: 0,
      limit,
    }
    sum.count += count
    sum.bytes += bytes
    sum.totalBytes += totalBytes
    sum.bytesPerSecond += bytesPerSecond
    if (TRANSFER_LIMITS.indexOf(limit) < TRANSFER_LIMITS.indexOf(sum.limit)) sum.limit = limit
    sums.set(key, sum)
  }
  return [...sums.values()].sort((a, b) => b.totalBytes - a.totalBytes)
}

/** Sums the transfers of several campaigns or volunteers. */
export function mergeTransfers(
  owners: readonly { readonly transfers?: readonly TransferView[] | undefined }[],
): TransferView[] {
  return sumTransfers(owners.flatMap(({ transfers = [] }) => transfers))
}
