import type { NodeId } from '@askee/core'
import type { Database } from '@askee/store'
import type { MerkleFrontier } from '../frontier.ts'

/** What the verifiers of one log share. `tree` is the Merkle tree of the entries that have been read so far. */
export interface VerificationState {
  readonly database: Database
  readonly origin: NodeId
  readonly tree: MerkleFrontier
  readonly findings: FindingCollector
}

export interface VerificationFinding {
  readonly code:
    | 'audit/entry-changed'
    | 'audit/entry-missing'
    | 'audit/entry-malformed'
    | 'audit/hash-changed'
    | 'audit/root-changed'
    | 'audit/cut-off'
    | 'audit/checkpoint'
    | 'audit/seal'
    | 'audit/unknown-key'
    | 'audit/content-changed'
    | 'audit/content-missing'
    | 'audit/content-foreign'
    | 'audit/removal'
  /** The index of the first log entry that has the problem. `to` is the index of the last such entry. */
  readonly from: number
  readonly to: number
  readonly text: string
}

/** Maximum number of findings that are listed. Further ones are only counted. */
export const MAX_FINDINGS = 100

interface Found extends VerificationFinding {
  to: number
  readonly needsPrefix: boolean
}

/** Collects up to `MAX_FINDINGS` verification findings, merging those of adjacent entries with the same problem. */
export class FindingCollector {
  readonly #listed: Found[] = []
  readonly #last = new Map<VerificationFinding['code'], Found>()
  count = 0

  has(code: VerificationFinding['code']): boolean {
    return this.#last.has(code)
  }

  /** Reports a problem with one entry. The finding's text is prefixed with the entry's index. */
  at(code: VerificationFinding['code'], index: number, text: string): void {
    const last = this.#last.get(code)
    if (last?.text === text && last.to === index - 1) last.to = index
    else this.#add({ code, from: index, to: index, text, needsPrefix: true })
  }

  /** Reports a problem with the entries `from` to `to`. Unlike `at`, it adds no prefix to the text. */
  over(code: VerificationFinding['code'], from: number, to: number, text: string): void {
    this.#add({ code, from, to, text, needsPrefix: false })
  }

  /** Reports that the log has only `size` entries, although `evidence` shows that it had `expected`. */
  cutOff(evidence: string, expected: number, size: number): void {
    this.over('audit/cut-off', size, expected - 1, `${evidence}, the log has ${size}: its end was cut off`)
  }

  #add(found: Found): void {
    this.count++
    this.#last.set(found.code, found)
    if (this.#listed.length < MAX_FINDINGS) this.#listed.push(found)
  }

  list(): VerificationFinding[] {
    return this.#listed.map(({ needsPrefix, ...found }) =>
      needsPrefix ? { ...found, text: `${formatRange(found)}: ${found.text}` } : found,
    )
  }
}

function formatRange({ from, to }: { from: number; to: number }): string {
  return from === to ? `entry ${from}` : `entries ${from} to ${to}`
}
