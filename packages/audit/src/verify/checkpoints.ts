import { bytesEqual, errorText, type NodeId } from '@askee/core'
import type { Database } from '@askee/store'
import { type SignedCheckpoint, verifyAuditCheckpoint } from '../checkpoint.ts'
import type { MerkleFrontier } from '../frontier.ts'
import { SIGNATURE_CHECK_WORK_UNITS } from '../yielder.ts'
import { type FindingCollector, MAX_FINDINGS } from './findings.ts'

/** Maximum number of checkpoints read per query. It is enough for all checkpoints that fall within one page of log entries. */
const MAX_AT_ONCE = 256

interface Note {
  readonly size: number
  readonly note: string
}

/** Compares local and witnessed checkpoints with the Merkle roots that verification recomputes entry by entry. */
export class CheckpointVerifier {
  readonly #select: ReturnType<Database['prepare']>
  readonly #origin: NodeId
  readonly #findings: FindingCollector
  /** Unchecked checkpoints from witnesses, in descending order of log size. */
  readonly #known: SignedCheckpoint[]
  /** Unchecked local checkpoints, in descending order of log size. */
  #own: Note[] = []
  #after = -1
  /** The number of entries in the newest checkpoint that has matched the log so far. */
  #trusted = 0
  #checked = 0

  constructor(database: Database, origin: NodeId, findings: FindingCollector, known: readonly string[]) {
    this.#select = database.prepare(
      `SELECT size, note FROM audit_checkpoints WHERE size > ? AND size <= ? ORDER BY size LIMIT ${MAX_AT_ONCE}`,
    )
    this.#origin = origin
    this.#findings = findings
    this.#known = known.flatMap((note) => this.#open(note, 0)).sort((a, b) => b.size - a.size)
  }

  get checked(): number {
    return this.#checked
  }

  /**
   * Loads the next stored checkpoints, as far as those that cover `size` entries. Call it again before verifying later entries.
   */
  load(size: number): void {
    this.#own = (this.#select.all(this.#after, size) as Note[]).reverse()
    this.#after = size
  }

  /** Compares the tree's root with every checkpoint of the same log size. Returns the work done, in `EventLoopYielder` units. */
  check(tree: MerkleFrontier): number {
    let units = 0
    for (let next = this.#own.at(-1); next?.size === tree.size; next = this.#own.at(-1)) {
      this.#own.pop()
      this.#checked++
      for (const checkpoint of this.#open(next.note, next.size)) {
        units += SIGNATURE_CHECK_WORK_UNITS * (1 + checkpoint.cosignatures.length)
        if (checkpoint.size === next.size) this.#compare(checkpoint, tree)
        else
          this.#refuse(
            next.size,
            `a checkpoint of ${checkpoint.size} entries is stored under size ${next.size}`,
          )
      }
    }
    for (let known = this.#known.at(-1); known?.size === tree.size; known = this.#known.at(-1)) {
      this.#compare(known, tree)
      this.#known.pop()
    }
    return units
  }

  /** Reports checkpoints that state more entries than the log has. Call it after the last entry has been verified. */
  end(tree: MerkleFrontier): void {
    const own = this.#select.all(tree.size, Number.MAX_SAFE_INTEGER) as Note[]
    const beyond = [
      ...own.flatMap(({ size, note }) => this.#open(note, size)),
      ...this.#known.filter(({ size }) => size > tree.size).reverse(),
    ]
    for (const { size } of beyond.slice(0, MAX_FINDINGS)) {
      this.#findings.over(
        'audit/cut-off',
        tree.size,
        size - 1,
        `a signed checkpoint says ${size} entries, the log has ${tree.size}: its end was cut off`,
      )
    }
    this.#checked += own.length
  }

  #compare({ size, root }: SignedCheckpoint, tree: MerkleFrontier): void {
    if (bytesEqual(tree.root(), root)) {
      this.#trusted = size
      return
    }
    this.#findings.over(
      'audit/root-changed',
      this.#trusted,
      size - 1,
      `the entries after ${this.#trusted} do not match the checkpoint signed at ${size}`,
    )
  }

  #open(note: string, at: number): SignedCheckpoint[] {
    try {
      const checkpoint = verifyAuditCheckpoint(note)
      if (checkpoint.origin === this.#origin) return [checkpoint]
      const { size, origin } = checkpoint
      this.#refuse(
        at,
        `a checkpoint of ${size} entries is signed by ${origin}, but this is another node's log`,
      )
    } catch (error) {
      this.#refuse(at, errorText(error))
    }
    return []
  }

  #refuse(at: number, text: string): void {
    this.#findings.over('audit/checkpoint', this.#trusted, Math.max(this.#trusted, at - 1), text)
  }
}
