import { AskeeError, type AuditEvent, parse, type Timestamp } from '@askee/core'
import { z } from 'zod'
import { withErrorCode } from '../errors.ts'
import type { AuditLog } from '../log.ts'
import {
  countEntryIndexes,
  type EntryIndexRange,
  formatEntryIndexes,
  parseEntryIndexes,
} from './positions.ts'

/** The `action` of the audit event that records the deletion of event contents under a retention rule. */
export const PURGE_EVENT_ACTION = 'audit.purged'
/** The action logged when an erasure request destroys a subject's key. */
export const ERASURE_EVENT_ACTION = 'audit.erased'
export const IS_REMOVAL_EVENT_SQL = `action IN ('${PURGE_EVENT_ACTION}', '${ERASURE_EVENT_ACTION}')`

/** The audit subject of purge and erasure events. It cannot be erased, because those events prove what was removed. */
export const REMOVAL_EVENT_SUBJECT = 'audit-retention'

const position = z.int().min(0)
const which = { count: position.min(1), first: position, last: position, positions: z.string() }
const purgedSchema = z.strictObject({ rule: z.string().min(1).max(160), ...which })
const erasedSchema = z.strictObject({ request: position, ...which })
const cancelledSchema = z.strictObject({ cancels: position })

/** The fields with which a purge or erasure event lists the entries whose contents it removed. */
type ListedEntries = { count: number; first: number; last: number; positions: string }
type RemovedContentsSummary = Readonly<
  Omit<ListedEntries, 'positions'> & { ranges: readonly EntryIndexRange[] }
>

export type ContentRemoval =
  | (RemovedContentsSummary & { readonly kind: 'purged'; readonly rule: string })
  /** An erasure. `request` is the log index of the event that requested it. */
  | (RemovedContentsSummary & { readonly kind: 'erased'; readonly request: number })
  /** Cancels a failed purge or erasure. `cancels` is the log index of that removal's first event. */
  | { readonly kind: 'cancelled'; readonly cancels: number }

export function describeRemovedEntries(indices: readonly number[]): ListedEntries {
  const [first, last] = [indices[0] as number, indices.at(-1) as number]
  return { count: indices.length, first, last, positions: formatEntryIndexes(indices) }
}

export function isRemovalAction(action: string): boolean {
  return action === PURGE_EVENT_ACTION || action === ERASURE_EVENT_ACTION
}

/** Reads the purge or erasure event at `index`. Returns undefined if its content is gone or it is another kind of event. */
export function readRemoval(
  log: AuditLog,
  index: number,
): { at: Timestamp; removal: ContentRemoval } | undefined {
  const { entry, event } = log.read(index)
  const removal = typeof event === 'string' ? undefined : parseRemoval(index, event)
  return removal && { at: entry.at, removal }
}

/**
 * Parses the purge or erasure event at log index `index`, which must list only earlier entries. Returns undefined for any other
 * kind of event.
 * @throws AskeeError `audit/removal`
 */
export function parseRemoval(index: number, event: AuditEvent): ContentRemoval | undefined {
  const { action, outcome, content } = event
  if (!isRemovalAction(action)) return undefined
  const read = (): ContentRemoval => {
    if (outcome !== 'done') return { kind: 'cancelled', ...parse(content, cancelledSchema) }
    return action === PURGE_EVENT_ACTION
      ? { kind: 'purged', ...withRanges(index, parse(content, purgedSchema)) }
      : { kind: 'erased', ...withRanges(index, parse(content, erasedSchema)) }
  }
  const text = `entry ${index} does not say which contents were removed`
  return withErrorCode('audit/removal', text, read, { index })
}

/** Replaces `positions` with the parsed ranges, which must match the other fields and lie before `index`. */
function withRanges<T extends ListedEntries>(index: number, { positions, ...fields }: T) {
  const { count, first, last } = fields
  const ranges = parseEntryIndexes(positions)
  const fits =
    ranges[0]?.first === first && ranges.at(-1)?.last === last && countEntryIndexes(ranges) === count
  if (fits && last < index) return { ...fields, ranges }
  throw new AskeeError('audit/removal', 'its count, first and last do not match its positions')
}

/** The `audit.*` actions that concern a person. Events with these actions are erased together with that person's other data. */
const PERSONAL_AUDIT_ACTIONS: ReadonlySet<string> = new Set(['audit.held', 'audit.released'])

/** Whether a subject is reserved for the log's own records, such as removals and exports, and so cannot be erased. */
export function isReservedAuditSubject(subject: string): boolean {
  return subject.startsWith('audit-')
}

/**
 * Whether the content of an event with this action may be removed in the way that `kind` names. Events with an `audit.*` action
 * may never be purged, and may be erased only if they concern a person.
 */
export function isEventContentRemovable(kind: 'purged' | 'erased', action: string): boolean {
  return !action.startsWith('audit.') || (kind === 'erased' && PERSONAL_AUDIT_ACTIONS.has(action))
}
