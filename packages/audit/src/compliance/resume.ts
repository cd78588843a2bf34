import { AskeeError } from '@askee/core'
import type { Database } from '@askee/store'
import type { AuditLog } from '../log.ts'
import { positionsOf } from '../removals/positions.ts'
import { ERASED, PURGED, parseRemoval, type Removal } from '../removals/removal-event.ts'
import { HELD_SUBJECTS } from '../schema.ts'
import { createYielder } from '../yielder.ts'
import { relinkHoldsAfterCrash } from './holds.ts'
import { deleteContents, destroy, type RetentionComponents } from './remove.ts'
import { contentStateOf } from './scan.ts'

/** Completes a purge or erasure that a crash interrupted, and returns whether there was one. */
export async function resume(components: RetentionComponents): Promise<boolean> {
  const { log, database } = components
  relinkHoldsAfterCrash(log, database)
  const newest = newestRemoval(log, database)
  if (newest === undefined || newest.removal.kind === 'cancelled') return false
  const { index, removal } = newest
  const left = positionsOf(removal.ranges).filter((position) => isPresent(log, position))
  const tags = database
    .prepare(
      `SELECT DISTINCT subject FROM audit_contents WHERE idx IN (SELECT value FROM json_each(?))
       AND subject NOT IN (${HELD_SUBJECTS})`,
    )
    .pluck()
    .all(JSON.stringify(left)) as string[]
  if (tags.length === 0) return false
  if (removal.kind === 'purged') {
    await deleteContents({ ...components, yielder: createYielder(components) }, removal.rule, left, { index })
    return true
  }
  // Log the erasure again, to include events written about the subject since.
  for (const tag of tags) await destroy(components, tag, { index: removal.request, leaf: '' })
  return true
}

function newestRemoval(log: AuditLog, database: Database): { index: number; removal: Removal } | undefined {
  const index = database
    .prepare(`SELECT max(idx) FROM audit_contents WHERE action IN ('${PURGED}', '${ERASED}')`)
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
  const state = contentStateOf(log, index)
  return state !== 'erased' && state !== 'purged'
}
