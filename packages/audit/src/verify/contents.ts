import { AskeeError, errorCode, errorText } from '@askee/core'
import type { Vault } from '@askee/store'
import { type LogEntry, parseEventContent } from '../entry.ts'
import { eventContentAssociatedData } from '../log.ts'
import { EntryIndexSet, RemovedEntryTracker } from '../removals/coverage.ts'
import { isEventContentRemovable, parseRemoval } from '../removals/removal-event.ts'
import type { FindingCollector, VerificationFinding } from './findings.ts'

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
export class ContentVerifier {
  readonly #vault: Vault
  readonly #findings: FindingCollector
  readonly #coverage = new RemovedEntryTracker()
  readonly #removed = { purged: new EntryIndexSet(), erased: new EntryIndexSet() }
  readonly #counts = { readable: 0, erased: 0, purged: 0, lost: 0 }

  constructor(vault: Vault, findings: FindingCollector) {
    this.#vault = vault
    this.#findings = findings
  }

  get counts(): ContentCounts {
    return { ...this.#counts }
  }

  check(index: number, entry: LogEntry, { subject, action, at, sealed }: ContentRow): void {
    if (subject === null || sealed === null) {
      this.#missing('purged', index, entry.action)
      return
    }
    if (action !== entry.action || at !== entry.at) {
      this.#reportLost(
        'audit/content-changed',
        index,
        'its content is stored under a different action or time',
      )
      return
    }
    try {
      const content = this.#vault.open(subject, eventContentAssociatedData(index), Uint8Array.from(sealed))
      const event = parseEventContent(content, entry)
      this.#counts.readable++
      const removal = parseRemoval(index, event)
      if (removal !== undefined) this.#coverage.add(index, removal)
    } catch (error) {
      if (!(error instanceof AskeeError)) throw error
      const code = errorCode(error)
      if (code === 'store/erased') this.#missing('erased', index, entry.action)
      else if (code === 'audit/removal') this.#findings.at('audit/removal', index, errorText(error))
      else if (code === 'store/unknown-key') {
        this.#reportLost('audit/content-missing', index, 'the key of its content is gone')
      } else this.#reportLost('audit/content-changed', index, errorText(error))
    }
  }

  #missing(kind: 'purged' | 'erased', index: number, action: string): void {
    if (isEventContentRemovable(kind, action)) this.#removed[kind].add(index)
    else
      this.#reportLost('audit/content-missing', index, `its content is gone, and an ${action} always stays`)
  }

  #reportLost(code: VerificationFinding['code'], index: number, why: string): void {
    this.#counts.lost++
    this.#findings.at(code, index, why)
  }

  /** Reports an entry whose content is gone without a logged removal. Call it after the whole log has been read. */
  checkRemoved(index: number): void {
    for (const kind of ['purged', 'erased'] as const) {
      if (!this.#removed[kind].has(index)) continue
      if (this.#coverage.has(kind, index)) this.#counts[kind]++
      else this.#reportLost('audit/content-missing', index, UNEXPLAINED[kind])
    }
  }
}
