import { bytesEqual, errorText, type NodeId, type Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type { MerkleFrontier } from '../frontier.ts'
import { type LogSeal, verifyLogSeal } from '../own/seals.ts'
import { SIGNATURE_CHECK_WORK_UNITS } from '../yielder.ts'
import type { FindingCollector } from './findings.ts'

/** The initial part of the audit log that is proven unchanged by the audit keys' signatures (seals). */
export interface SealedLogPrefix {
  readonly size: number
  /** The time of the last seal in the chain, or null if there is none. */
  readonly at: Timestamp | null
  /**
   * The ID of the audit key that the last verified seal names as its successor. If the node now uses a different key, then either
   * the named key was revoked, or the log was rewritten after that seal.
   */
  readonly next: string
}

interface Row {
  readonly size: number
  readonly statement: Uint8Array
}

/** Compares the audit keys' seals with the Merkle roots that verification recomputes entry by entry. */
export class SealVerifier {
  readonly #origin: NodeId
  readonly #findings: FindingCollector
  /** Seals not yet checked, newest first. There is one per day. */
  readonly #waiting: Row[]
  readonly #good: LogSeal[] = []
  /** The number of entries covered by the newest seal that has matched the log so far. */
  #trusted = 0

  constructor(database: Database, origin: NodeId, findings: FindingCollector) {
    this.#origin = origin
    this.#findings = findings
    const rows = database.prepare('SELECT size, statement FROM audit_seals ORDER BY size DESC, number DESC')
    this.#waiting = rows.all() as Row[]
  }

  get good(): number {
    return this.#good.length
  }

  /** Compares the tree's root with every seal of the same log size. Returns the work done, in `EventLoopYielder` units. */
  check(tree: MerkleFrontier): number {
    let units = 0
    for (let next = this.#waiting.at(-1); next?.size === tree.size; next = this.#waiting.at(-1)) {
      this.#waiting.pop()
      units += SIGNATURE_CHECK_WORK_UNITS
      this.#compare(next, tree)
    }
    return units
  }

  /** Reports seals that cover more entries than the log has. Call it after the last entry has been verified. */
  end(tree: MerkleFrontier): void {
    const [last] = this.#waiting
    if (last === undefined) return
    this.#findings.over(
      'audit/cut-off',
      tree.size,
      last.size - 1,
      `${last.size} entries were sealed, the log has ${tree.size}: its end was cut off`,
    )
  }

  /** Follows the chain of seals from the audit key with ID `key`. Reports a finding if no seal mentions that key. */
  since(key: string): SealedLogPrefix {
    const first = this.#good.findIndex((seal) => seal.key === key)
    if (first < 0) {
      if (!this.#good.some(({ next }) => next === key)) {
        const text = `the log has no seal of the key ${key}: the key was noted wrongly or never belonged to this node, or the log was rewritten`
        this.#findings.over('audit/unknown-key', 0, 0, text)
      }
      return { size: 0, at: null, next: key }
    }
    let last = this.#good[first] as LogSeal
    // After a crash between sealing and storing the next key, the same key seals again and names another
    // successor.
    for (const seal of this.#good.slice(first + 1)) if ([last.next, last.key].includes(seal.key)) last = seal
    return { size: last.size, at: last.at, next: last.next }
  }

  #compare({ size, statement }: Row, tree: MerkleFrontier): void {
    const seal = this.#open(size, statement)
    if (seal === undefined) return
    if (bytesEqual(seal.root, tree.root())) {
      this.#good.push(seal)
      this.#trusted = size
      return
    }
    const when = new Date(seal.at).toISOString()
    const text = `the entries after ${this.#trusted} are not those that were sealed on ${when}`
    this.#findings.over('audit/seal', this.#trusted, Math.max(this.#trusted, size - 1), text)
  }

  #open(size: number, statement: Uint8Array): LogSeal | undefined {
    let why = `it seals a different log, or a size other than ${size}`
    try {
      const seal = verifyLogSeal(Uint8Array.from(statement))
      if (seal.node === this.#origin && seal.size === size) return seal
    } catch (error) {
      why = errorText(error)
    }
    this.#findings.over('audit/seal', this.#trusted, Math.max(this.#trusted, size - 1), why)
    return undefined
  }
}
