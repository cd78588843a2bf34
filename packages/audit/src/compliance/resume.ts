import { AskeeError } from '@askee/core'
import type { Database } from '@askee/store'
import type { AuditLog } from '../log.ts'
import { expandRanges } from '../removals/positions.ts'
import {
  type ContentRemoval,
  ERASURE_EVENT_ACTION,
  PURGE_EVENT_ACTION,
  parseRemoval,
} from '../removals/removal-event.ts'
import { LEGAL_HOLD_SUBJECTS_SQL } from '../schema.ts'
import { createEventLoopYielder } from '../yielder.ts'
import { relinkHoldsAfterCrash } from './holds.ts'
import { deleteContents, destroySubjectKey, type RetentionComponents } from './remove.ts'
import { tryReadEvent } from './scan.ts'

/** Completes a purge or erasure that a crash interrupted, and returns whether there was one. */
export async function resumeInterruptedRemoval(components: RetentionComponents): Promise<boolean> {
  const { log, database } = components
  relinkHoldsAfterCrash(log, database)
  const newest = newestRemoval(log, database)
  if (newest === undefined || newest.removal.kind === 'cancelled') return false
  const { index, removal } = newest
  const left = expandRanges(removal.ranges).filter((position) => isPresent(log, position))
  const tags = database
    .prepare(
      `SELECT DISTINCT subject FROM audit_contents WHERE idx IN (SELECT value FROM json_each(?))
       AND subject NOT IN (${LEGAL_HOLD_SUBJECTS_SQL})`,
    )
    .pluck()
    .all(JSON.stringify(left)) as string[]
  if (tags.length === 0) return false
  if (removal.kind === 'purged') {
    await deleteContents({ ...components, yielder: createEventLoopYielder(components) }, removal.rule, left, {
      index,
    })
    return true
  }
  // Log the erasure again, to include events written about the subject since.
  for (const tag of tags) await destroySubjectKey(components, tag, { index: removal.request, leaf: '' })
  return true
}

function newestRemoval(
  log: AuditLog,
  database: Database,
): { index: number; removal: ContentRemoval } | undefined {
  const index = database
    .prepare(
      `SELECT max(idx) FROM audit_contents WHERE action IN ('${PURGE_EVENT_ACTION}', '${ERASURE_EVENT_ACTION}')`,
    )
    .pluck()
    .get() as number | null
  if (index === null) return undefined
  try {
    const { event } = log.read(index)
    const removal = typeof event === 'string' ? undefined : parseRemoval(index, event)
    return removal === undefined ? undefined : { index, removal }
  } catch (error) {
    // An unreadable event removes nothing. Verification reports it.
    if (error instanceof AskeeError) return undefined
    throw error
  }
}

/** Whether an entry's content is neither purged nor erased. A damaged content counts as present. */
function isPresent(log: AuditLog, index: number): boolean {
  const state = tryReadEvent(log, index)
  return state !== 'erased' && state !== 'purged'
}
