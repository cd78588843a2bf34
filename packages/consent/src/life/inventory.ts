import { type BlockStore, type Digest, errorText } from '@askee/core'
import { commitInBackground, type Database, whenSynced } from '@askee/store'
import { consentError } from '../errors.ts'

/** The blocks that were erased, and those that stay because something else on this machine needs them. */
export interface ErasureResult {
  readonly erased: readonly Digest[]
  readonly shared: readonly Digest[]
}

/** Inventory of the blocks stored under each consent, so that they can be erased when it ends (CON-5). */
export interface ConsentInventory {
  /** Records a block under a token. Store the block only after `synced`, so that a power cut leaves no unrecorded data. */
  note(token: string, digest: Digest): void
  /** Resolves when all records are on disk. */
  synced?(): Promise<void>
  /** The tokens under which the block is recorded. */
  holdersOf(digest: Digest): readonly string[]
  /**
   * Erases the blocks recorded under `tokens`, except those that another token also uses. One failure does not stop the other
   * blocks from being erased. After a crash, the next call erases the remaining blocks.
   * @param forget erases data derived from a block, such as compiled code
   * @throws the first error from erasing a block
   * @throws AskeeError `consent/not-written` if the blocks were erased but the inventory could not be updated. The error's
   *   details hold the `ErasureResult`, and the next call repairs the inventory.
   */
  erase(
    tokens: readonly string[],
    blocks: BlockStore,
    forget?: (digest: Digest) => Promise<void>,
  ): Promise<ErasureResult>
  /** Tokens that have recorded blocks. */
  tokens(): readonly string[]
  digests(): readonly Digest[]
  /**
   * Whether the inventory lists all blocks. It is false after a database restore, because blocks stored since the backup are
   * not listed. The caller must erase the unlisted blocks and then call `complete`.
   */
  areComplete(): boolean
  complete(): void
  /** The distinct blocks recorded under any of these tokens. */
  of(tokens: readonly string[]): readonly Digest[]
  /** Whether the block is also recorded under another token. */
  isHeldElsewhere(tokens: readonly string[], digest: Digest): boolean
  /** Removes a block from the inventory of these tokens, because the block is gone or they no longer need it. */
  drop(tokens: readonly string[], digest: Digest): void
}

/** How many recent records are remembered so that they are not inserted again. Inserting a record twice is harmless. */
const CACHE_SIZE = 65_536

/** Creates the block inventory on a database that was migrated with `CONSENT_MIGRATIONS`. */
export function createConsentInventory(database: Database): ConsentInventory {
  const insert = database.prepare('INSERT OR IGNORE INTO holdings (token, digest) VALUES (?, ?)')
  const remove = database.prepare('DELETE FROM holdings WHERE token = ? AND digest = ?')
  const of = database.prepare('SELECT digest FROM holdings WHERE token = ?').pluck()
  const holders = database.prepare('SELECT token FROM holdings WHERE digest = ?').pluck()
  const restoreMarker = database.prepare('SELECT 1 FROM put_back')
  const noted = new Set<string>()
  const removeAll = database.transaction((over: readonly (readonly [token: string, digest: Digest])[]) => {
    for (const [token, digest] of over) {
      remove.run(token, digest)
      // Safe even if the transaction rolls back, because the insert is idempotent.
      noted.delete(`${token} ${digest}`)
    }
  })
  const isHeldElsewhere = (tokens: ReadonlySet<string>, digest: Digest): boolean =>
    (holders.all(digest) as string[]).some((holder) => !tokens.has(holder))

  return {
    note(token, digest) {
      // A campaign's module is recorded for each of its tasks.
      const key = `${token} ${digest}`
      if (noted.has(key)) return
      commitInBackground(database, () => insert.run(token, digest))
      if (noted.size >= CACHE_SIZE) noted.clear()
      noted.add(key)
    },
    synced: () => whenSynced(database),
    holdersOf: (digest) => holders.all(digest) as string[],
    async erase(tokens, blocks, forget) {
      const ending = new Set(tokens)
      const erased: Digest[] = []
      const shared: Digest[] = []
      const failures: unknown[] = []
      const over: [token: string, digest: Digest][] = []
      for (const token of tokens) {
        for (const digest of of.all(token) as Digest[]) {
          try {
            const isShared = isHeldElsewhere(ending, digest)
            if (!isShared) await forget?.(digest)
            if (isShared || (await blocks.remove(digest)) === 'pinned') shared.push(digest)
            else erased.push(digest)
            over.push([token, digest])
          } catch (error) {
            failures.push(error)
          }
        }
      }
      // Last, so that an interrupted erasure is repeated, and a full disk is written only after space was freed.
      try {
        removeAll(over)
      } catch (cause) {
        const text = `the data is erased, but the erasure could not be recorded (${errorText(cause)})`
        throw consentError('consent/not-written', text, { erased, shared }, cause)
      }
      if (failures.length > 0) throw failures[0]
      return { erased, shared }
    },
    of: (tokens) => [...new Set(tokens.flatMap((token) => of.all(token) as Digest[]))],
    isHeldElsewhere: (tokens, digest) => isHeldElsewhere(new Set(tokens), digest),
    drop: (tokens, digest) =>
      commitInBackground(database, () => removeAll(tokens.map((token) => [token, digest]))),
    digests: () => database.prepare('SELECT DISTINCT digest FROM holdings').pluck().all() as Digest[],
    areComplete: () => restoreMarker.get() === undefined,
    complete: () => void database.exec('DELETE FROM put_back'),
    tokens: () => database.prepare('SELECT DISTINCT token FROM holdings').pluck().all() as string[],
  }
}
