import { AskeeError } from '@askee/core'
import type { Database } from '@askee/store'
import type { Hash, SubtreeHashSource } from './merkle.ts'

/** Reads and writes the hashes of the Merkle tree's complete subtrees in the database. */
export class SubtreeHashStore implements SubtreeHashSource {
  readonly #select: ReturnType<Database['prepare']>
  readonly #insert: ReturnType<Database['prepare']>
  /** Caches the hashes written in the current transaction. */
  readonly #new = new Map<string, Hash>()

  constructor(database: Database) {
    this.#select = database.prepare('SELECT hash FROM audit_nodes WHERE level = ? AND idx = ?').pluck()
    this.#insert = database.prepare('INSERT INTO audit_nodes VALUES (?, ?, ?)')
  }

  at(level: number, index: number): Hash {
    const hash =
      this.#new.get(`${level}/${index}`) ?? (this.#select.get(level, index) as Uint8Array | undefined)
    if (hash === undefined) {
      throw new AskeeError('audit/damaged', `the log lacks the hash ${index} of level ${level}`, {
        level,
        index,
      })
    }
    return Uint8Array.from(hash)
  }

  /** Stores the hashes of the subtrees that appending leaf number `leaf` completed, from level 0 upwards. */
  add(leaf: number, completed: readonly Hash[]): void {
    for (const [level, hash] of completed.entries()) {
      const index = Math.floor(leaf / 2 ** level)
      this.#insert.run(level, index, hash)
      this.#new.set(`${level}/${index}`, hash)
    }
  }

  /** Clears the cache of the current transaction's hashes. Call it after a commit or rollback. */
  written(): void {
    this.#new.clear()
  }
}
