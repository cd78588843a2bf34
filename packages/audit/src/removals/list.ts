import { orUndefined, type Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type { AuditLog } from '../log.ts'
import { createEventLoopYielder, type EventLoopYielder, type YielderComponents } from '../yielder.ts'
import { type EffectiveRemoval, isSameRemoval } from './coverage.ts'
import { expandRanges, formatRanges } from './positions.ts'
import { IS_REMOVAL_EVENT_SQL, readRemoval } from './removal-event.ts'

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
  readonly removal: EffectiveRemoval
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

/** Yields purge and erasure events from index `from`, oldest first, skipping cancelled, malformed and unreadable ones. */
export async function* scanRemovalEvents(
  { log, database }: RemovalListComponents,
  yielder: EventLoopYielder,
  from = 0,
): AsyncGenerator<RemovalEvent> {
  const sql = `SELECT idx FROM audit_contents WHERE ${IS_REMOVAL_EVENT_SQL} AND idx >= ? ORDER BY idx LIMIT ${PAGE}`
  const page = database.prepare(sql).pluck()
  /** The audit events of the newest purge or erasure, held back because a later event may cancel them. */
  let newest: RemovalEvent[] = []
  let next = from
  for (;;) {
    const indices = page.all(next) as number[]
    for (const index of indices) {
      await yielder.spend(EVENT_UNITS)
      const found = orUndefined(() => readRemoval(log, index))
      next = index + 1
      if (found === undefined) continue
      const { at, removal } = found
      if (removal.kind === 'cancelled') {
        if (newest.some((event) => event.index === removal.cancels)) newest = []
        continue
      }
      if (!isSameRemoval(newest[0]?.removal, removal)) yield* newest.splice(0)
      newest.push({ index, at, removal })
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
    for (const position of expandRanges(removal.ranges)) {
      await yielder.spend(1)
      if (typeof orUndefined(() => log.content(position)) === 'object') left++
    }
    const { kind, count, ranges } = removal
    const cause = kind === 'purged' ? removal.rule : `asked for in entry ${removal.request}`
    found.push({ index, at, kind, because: cause, count, positions: formatRanges(ranges), left })
  }
  return found
}
