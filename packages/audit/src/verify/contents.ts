import { AskeeError, errorText } from '@askee/core'
import type { Vault } from '@askee/store'
import { type LogEntry, parseEventContent } from '../entry.ts'
import { eventContentAssociatedData } from '../log.ts'
import { EntryIndexSet, RemovedEntryTracker } from '../removals/coverage.ts'
import { isEventContentRemovable, parseRemoval } from '../removals/removal-event.ts'
import type { FindingCollector } from './findings.ts'

/** The `audit_contents` columns of a log entry. All are null if the entry has no such row. */
export interface ContentRow {
  readonly subject: string | null
  readonly action: string | null
  readonly at: number | null
  readonly sealed: Uint8Array | null
}

/** How many log entries have readable, erased, purged or lost contents. */
export interface ContentCounts {
  readonly readable: number
  /** Contents whose key was destroyed by a logged erasure. */
  readonly erased: number
  /** Contents that were deleted by a logged purge. */
  readonly purged: number
  /** Contents that are modified, damaged, or missing without a logged purge or erasure. */
  readonly lost: number
}

const UNEXPLAINED = {
  purged: 'its content is gone, and no purge in the log says so',
  erased: 'the key of its content was destroyed, and no erasure in the log says so',
}

/**
 * Verifies event contents against the hashes in their log entries, and checks that a purge or erasure event accounts
 * for each unreadable one. It uses four bits of memory per entry.
 */
export function createContentVerifier(vault: Vault, findings: FindingCollector) {
  const coverage = new RemovedEntryTracker()
  const removed = { purged: new EntryIndexSet(), erased: new EntryIndexSet() }
  const counts = { readable: 0, erased: 0, purged: 0, lost: 0 }

  function reportLost(how: 'changed' | 'missing', index: number, why: string): void {
    counts.lost++
    findings.at(`audit/content-${how}`, index, why)
  }

  function markRemoved(kind: 'purged' | 'erased', index: number, action: string): void {
    if (isEventContentRemovable(kind, action)) removed[kind].add(index)
    else reportLost('missing', index, `its content is gone, and an ${action} always stays`)
  }

  function check(index: number, entry: LogEntry, { subject, action, at, sealed }: ContentRow): void {
    if (subject === null || sealed === null) {
      markRemoved('purged', index, entry.action)
      return
    }
    if (action !== entry.action || at !== entry.at) {
      reportLost('changed', index, 'its content is stored under a different action or time')
      return
    }
    try {
      const content = vault.open(subject, eventContentAssociatedData(index), Uint8Array.from(sealed))
      const event = parseEventContent(content, entry)
      counts.readable++
      const removal = parseRemoval(index, event)
      if (removal !== undefined) coverage.add(index, removal)
    } catch (error) {
      if (!(error instanceof AskeeError)) throw error
      if (error.code === 'store/erased') markRemoved('erased', index, entry.action)
      else if (error.code === 'audit/removal') findings.at('audit/removal', index, errorText(error))
      else if (error.code === 'store/unknown-key')
        reportLost('missing', index, 'the key of its content is gone')
      else reportLost('changed', index, errorText(error))
    }
  }

  /** Reports an entry whose content is gone without a logged removal. Call it after the whole log has been read. */
  function checkRemoved(index: number): void {
    for (const kind of ['purged', 'erased'] as const) {
      if (!removed[kind].has(index)) continue
      if (coverage.has(kind, index)) counts[kind]++
      else reportLost('missing', index, UNEXPLAINED[kind])
    }
  }

  return { counts, check, checkRemoved }
}
