import { AskeeError, errorCode, errorText } from '@askee/core'
import type { Vault } from '@askee/store'
import { type LogEntry, parseContent } from '../entry.ts'
import { vaultLocationOf } from '../log.ts'
import { PositionSet, RemovalCoverage } from '../removals/coverage.ts'
import { isRemovable, parseRemoval } from '../removals/removal-event.ts'
import type { Findings, VerificationFinding } from './findings.ts'

/** A content's columns, which are null if its row is missing. */
export interface ContentRow {
  readonly subject: string | null
  readonly action: string | null
  readonly at: number | null
  readonly sealed: Uint8Array | null
}

/** The number of contents in each state. */
export interface ContentCounts {
  readonly readable: number
  /** Covered by an erasure event. */
  readonly erased: number
  /** Covered by a purge event. */
  readonly purged: number
  /** Modified, damaged, or missing without a removal event. */
  readonly lost: number
}

const UNEXPLAINED = {
  purged: 'its content is gone, and no purge in the log says so',
  erased: 'the key of its content was destroyed, and no erasure in the log says so',
}

/**
 * Verifies contents against their entries' commitments. Each unreadable content must be covered by a later
 * removal event, which takes four bits per entry to track.
 */
export class ContentVerifier {
  readonly #vault: Vault
  readonly #findings: Findings
  readonly #coverage = new RemovalCoverage()
  readonly #removed = { purged: new PositionSet(), erased: new PositionSet() }
  readonly #counts = { readable: 0, erased: 0, purged: 0, lost: 0 }

  constructor(vault: Vault, findings: Findings) {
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
      const content = this.#vault.open(subject, vaultLocationOf(index), Uint8Array.from(sealed))
      const event = parseContent(content, entry)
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
    if (isRemovable(kind, action)) this.#removed[kind].add(index)
    else
      this.#reportLost('audit/content-missing', index, `its content is gone, and an ${action} always stays`)
  }

  #reportLost(code: VerificationFinding['code'], index: number, why: string): void {
    this.#counts.lost++
    this.#findings.at(code, index, why)
  }

  /** Checks that a removed content has a removal event. Call it for each entry after reading the whole log. */
  checkRemoved(index: number): void {
    for (const kind of ['purged', 'erased'] as const) {
      if (!this.#removed[kind].has(index)) continue
      if (this.#coverage.has(kind, index)) this.#counts[kind]++
      else this.#reportLost('audit/content-missing', index, UNEXPLAINED[kind])
    }
  }
}
