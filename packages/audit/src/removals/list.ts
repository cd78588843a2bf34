import type { Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type { AuditLog } from '../log.ts'
import { createEventLoopYielder, type EventLoopYielder, type YielderComponents } from '../yielder.ts'
import { isSameRemoval } from './coverage.ts'
import { formatRanges } from './positions.ts'
import {
  type ContentRemoval,
  ERASURE_EVENT_ACTION,
  PURGE_EVENT_ACTION,
  parseRemoval,
} from './removal-event.ts'

/** Events per query. */
const PAGE = 64
const EVENT_UNITS = 3

export interface RemovalListComponents extends YielderComponents {
  readonly log: AuditLog
  readonly database: Database
}

/** A purge or erasure that was not cancelled, with the index and time of its log event. */
export interface RemovalEvent {
  readonly index: number
  readonly at: Timestamp
  readonly removal: Exclude<ContentRemoval, { kind: 'cancelled' }>
}

/** A summary of one purge or erasure event, for display. */
export interface RemovalSummary {
  readonly index: number
  readonly at: Timestamp
  readonly kind: 'purged' | 'erased'
  /** The retention rule, such as `gdpr/sessions-eu`, or a reference to the erasure request. */
  readonly because: string
  readonly count: number
  readonly positions: string
  /** How many of the listed entries are still readable. More than 0 means that the purge or erasure was interrupted. */
  readonly left: number
}

/**
 * Yields purge and erasure events from index `from`, oldest first, skipping cancelled, malformed and unreadable ones.
 */
export async function* scanRemovalEvents(
  { log, database }: { log: AuditLog; database: Database },
  yielder: EventLoopYielder,
  from = 0,
): AsyncGenerator<RemovalEvent> {
  const page = database
    .prepare(
      `SELECT idx FROM audit_contents WHERE action IN ('${PURGE_EVENT_ACTION}', '${ERASURE_EVENT_ACTION}') AND idx >= ?
       ORDER BY idx LIMIT ${PAGE}`,
    )
    .pluck()
  /** The audit events of the newest purge or erasure, held back because a later event may cancel them. */
  let newest: RemovalEvent[] = []
  let next = from
  for (;;) {
    const indices = page.all(next) as number[]
    for (const index of indices) {
      await yielder.spend(EVENT_UNITS)
      const removal = read(log, index)
      next = index + 1
      if (removal?.removal.kind === 'cancelled') {
        const { cancels } = removal.removal
        if (newest.some((event) => event.index === cancels)) newest = []
        continue
      }
      if (removal === undefined) continue
      const event = { ...removal, removal: removal.removal }
      if (!isSameRemoval(newest[0]?.removal, event.removal)) {
        yield* newest
        newest = []
      }
      newest.push(event)
    }
    if (indices.length < PAGE) break
  }
  yield* newest
}

/** Lists all purges and erasures of the audit log, oldest first. */
export async function listRemovals(components: RemovalListComponents): Promise<RemovalSummary[]> {
  const { log } = components
  const yielder = createEventLoopYielder(components)
  const found: RemovalSummary[] = []
  for await (const { index, at, removal } of scanRemovalEvents(components, yielder)) {
    let left = 0
    for (const { first, last } of removal.ranges) {
      for (let position = first; position <= last; position++) {
        await yielder.spend(1)
        if (isReadable(log, position)) left++
      }
    }
    found.push({
      index,
      at,
      kind: removal.kind,
      because: removal.kind === 'purged' ? removal.rule : `asked for in entry ${removal.request}`,
      count: removal.count,
      positions: formatRanges(removal.ranges),
      left,
    })
  }
  return found
}

function read(
  log: AuditLog,
  index: number,
): { index: number; at: Timestamp; removal: ContentRemoval } | undefined {
  try {
    const { entry, event } = log.read(index)
    const removal = typeof event === 'string' ? undefined : parseRemoval(index, event)
    return removal === undefined ? undefined : { index, at: entry.at, removal }
  } catch {
    return undefined
  }
}

function isReadable(log: AuditLog, index: number): boolean {
  try {
    return typeof log.content(index) !== 'string'
  } catch {
    return false
  }
}
