import { bytesEqual, errorText, type NodeId, type Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type { Frontier } from '../frontier.ts'
import { openSeal, type Seal } from '../own/seals.ts'
import { SIGNATURE_UNITS } from '../turns.ts'
import type { Findings } from './findings.ts'

/** How far the log is proven to be what it was. */
export interface SealedPart {
  readonly size: number
  /** Null when nothing is. */
  readonly at: Timestamp | null
  /** The key that had to seal next. Is it not the one of today, then it was void, or the log was written anew from here on. */
  readonly next: string
}

interface Row {
  readonly size: number
  readonly statement: Uint8Array
}

/** The seals of the audit keys, each compared with the root that the log has at its size. */
export class Seals {
  readonly #origin: NodeId
  readonly #findings: Findings
  /** One a day; the newest first. */
  readonly #waiting: Row[]
  readonly #good: Seal[] = []
  /** Up to here the log is what was sealed. */
  #trusted = 0

  constructor(database: Database, origin: NodeId, findings: Findings) {
    this.#origin = origin
    this.#findings = findings
    const rows = database.prepare('SELECT size, statement FROM audit_seals ORDER BY size DESC, number DESC')
    this.#waiting = rows.all() as Row[]
  }

  get good(): number {
    return this.#good.length
  }

  /**
   * Compares what was sealed at the size that the tree has now.
   * @returns what it cost, in units of a turn
   */
  check(tree: Frontier): number {
    let units = 0
    for (let next = this.#waiting.at(-1); next?.size === tree.size; next = this.#waiting.at(-1)) {
      this.#waiting.pop()
      units += SIGNATURE_UNITS
      this.#compare(next, tree)
    }
    return units
  }

  /** What was sealed of entries that are not there; the last call. */
  end(tree: Frontier): void {
    const [last] = this.#waiting
    if (last === undefined) return
    this.#findings.over(
      'audit/cut-off',
      tree.size,
      last.size - 1,
      `${last.size} entries were sealed, the log has ${tree.size}: its end was cut off`,
    )
  }

  /** What the key sealed, and those that follow from it without a gap. A key that sealed nothing, and that none names, is a finding. */
  since(key: string): SealedPart {
    const first = this.#good.findIndex((seal) => seal.key === key)
    if (first < 0) {
      if (!this.#good.some(({ next }) => next === key)) {
        const text = `the log has no seal of the key ${key}: the key was noted wrongly or never belonged to this node, or the log was rewritten`
        this.#findings.over('audit/unknown-key', 0, 0, text)
      }
      return { size: 0, at: null, next: key }
    }
    let last = this.#good[first] as Seal
    // Ended after it sealed and before the next key was kept, the agent has it seal again and name another one.
    for (const seal of this.#good.slice(first + 1)) if ([last.next, last.key].includes(seal.key)) last = seal
    return { size: last.size, at: last.at, next: last.next }
  }

  #compare({ size, statement }: Row, tree: Frontier): void {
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

  #open(size: number, statement: Uint8Array): Seal | undefined {
    let why = `it seals a different log, or a size other than ${size}`
    try {
      const seal = openSeal(Uint8Array.from(statement))
      if (seal.node === this.#origin && seal.size === size) return seal
    } catch (error) {
      why = errorText(error)
    }
    this.#findings.over('audit/seal', this.#trusted, Math.max(this.#trusted, size - 1), why)
    return undefined
  }
}
