import { AskeeError, type AuditEvent, errorText, parse } from '@askee/core'
import { z } from 'zod'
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

/** The audit subject of purge and erasure events. It cannot be erased, because those events prove what was removed. */
export const REMOVAL_EVENT_SUBJECT = 'audit-retention'

const position = z.int().min(0)
const which = { count: position.min(1), first: position, last: position, positions: z.string() }
const purgedSchema = z.strictObject({ rule: z.string().min(1).max(160), ...which })
const erasedSchema = z.strictObject({ request: position, ...which })
const cancelledSchema = z.strictObject({ cancels: position })

/** The log entries whose contents a purge or erasure removed. */
export interface RemovedContentsSummary {
  readonly count: number
  readonly first: number
  readonly last: number
  readonly ranges: readonly EntryIndexRange[]
}

export type ContentRemoval =
  | (RemovedContentsSummary & { readonly kind: 'purged'; readonly rule: string })
  /** An erasure. `request` is the log index of the event that requested it. */
  | (RemovedContentsSummary & { readonly kind: 'erased'; readonly request: number })
  /** Cancels a failed purge or erasure. `cancels` is the log index of that removal's first event. */
  | { readonly kind: 'cancelled'; readonly cancels: number }

/** Builds the content of the log event that records a purge or erasure. */
export function buildRemovalEventContent(
  why: { rule: string } | { request: number },
  positions: readonly number[],
): AuditEvent['content'] {
  return {
    ...why,
    count: positions.length,
    first: positions[0] as number,
    last: positions.at(-1) as number,
    positions: formatEntryIndexes(positions),
  }
}

/**
 * Parses the purge or erasure event at log index `index`, which must list only earlier entries. Returns undefined for any other
 * kind of event.
 * @throws AskeeError `audit/removal`
 */
export function parseRemoval(
  index: number,
  { action, outcome, content }: AuditEvent,
): ContentRemoval | undefined {
  if (action !== PURGE_EVENT_ACTION && action !== ERASURE_EVENT_ACTION) return undefined
  try {
    if (outcome !== 'done') return { kind: 'cancelled', ...parse(content, cancelledSchema) }
    if (action === PURGE_EVENT_ACTION) {
      const { positions, ...fields } = parse(content, purgedSchema)
      return { kind: 'purged', ...fields, ranges: checkedRanges(index, fields, positions) }
    }
    const { positions, ...fields } = parse(content, erasedSchema)
    return { kind: 'erased', ...fields, ranges: checkedRanges(index, fields, positions) }
  } catch (cause) {
    throw new AskeeError(
      'audit/removal',
      `entry ${index} does not say which contents were removed: ${errorText(cause)}`,
      { index },
      { cause },
    )
  }
}

function checkedRanges(
  index: number,
  { count, first, last }: { count: number; first: number; last: number },
  positions: string,
): EntryIndexRange[] {
  const ranges = parseEntryIndexes(positions)
  const fits =
    ranges[0]?.first === first && ranges.at(-1)?.last === last && countEntryIndexes(ranges) === count
  if (fits && last < index) return ranges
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
