import type { Clock, Milliseconds, NodeId } from '@askee/core'

/** How long this node keeps checking whether the requester has credited a task, counted from the task's start. */
const SETTLEMENT_TIMEOUT: Milliseconds = 3_600_000

type Credit = ReadonlyMap<NodeId, bigint>

/** Detects settled work by comparing the credit that this node has earned from each requester. */
export interface SettlementDetector {
  setSource(credit: () => Credit): void
  recordTaskStart(): void
  /** Returns the requesters whose credit has grown since the last call. */
  poll(): NodeId[]
}

export function createSettlementDetector(clock: Clock): SettlementDetector {
  let readCredit = (): Credit => new Map()
  let last: Credit | undefined
  let workedAt = clock.monotonic()
  return {
    setSource(credit) {
      readCredit = credit
    },
    recordTaskStart() {
      workedAt = clock.monotonic()
    },
    poll() {
      if (clock.monotonic() - workedAt > SETTLEMENT_TIMEOUT) return []
      const before = last
      last = new Map(readCredit())
      if (before === undefined) return []
      return [...last].flatMap(([requester, fuel]) => (fuel > (before.get(requester) ?? 0n) ? requester : []))
    },
  }
}
