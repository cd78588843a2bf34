import type { ConsentInventory, ConsentRegistry, ErasureResult } from '@askee/consent'
import { AskeeError, type BlockStore, type Digest, errorText, type Logger } from '@askee/core'
import type { Requester } from '@askee/requester'
import type { Executor } from '@askee/sandbox'

export interface ConsentDataEraserComponents {
  readonly consents: ConsentRegistry
  readonly holdings: ConsentInventory
  readonly blocks: BlockStore
  readonly executor: Pick<Executor, 'forget'>
  readonly requester: Pick<Requester, 'listBlocks'>
  readonly logger: Logger
}

/** How many blocks were erased, and how many remain because another consent or campaign needs them. */
export interface ErasedBlockCounts {
  readonly erased: number
  readonly shared: number
}

const NOTHING: ErasedBlockCounts = { erased: 0, shared: 0 }

/**
 * Erases the data of ended consents (requirement CON-5). If the disk is too full to record an erasure in the consent history,
 * the data is erased anyway and the record is written later.
 */
export class ConsentDataEraser {
  readonly #components: ConsentDataEraserComponents
  readonly #unwritten = new Map<string, ErasedBlockCounts & { readonly tokens: ReadonlySet<string> }>()

  constructor(components: ConsentDataEraserComponents) {
    this.#components = components
  }

  /**
   * Erases the data that was stored under these consent tokens.
   * @throws the first error that occurred. The next call retries the failed erasure
   */
  async erase(tokens: readonly string[]): Promise<ErasedBlockCounts> {
    const { consents } = this.#components
    const byConsent = Map.groupBy(
      tokens,
      (token) => consents.list().find((entry) => entry.tokens.includes(token))?.id,
    )
    const sum = { erased: 0, shared: 0 }
    const errors: unknown[] = []
    for (const [id, own] of byConsent) {
      try {
        const { erased, shared } = await this.#eraseOne(id, own)
        sum.erased += erased
        sum.shared += shared
      } catch (error) {
        errors.push(error)
      }
    }
    if (errors.length > 0) throw errors[0]
    return sum
  }

  /** Erases the blocks that ended consents left behind, as after a crash, and records erasures that the history lacks. */
  async resume(): Promise<void> {
    const { consents, holdings } = this.#components
    const ended = holdings.tokens().filter((token) => consents.hasEnded(token))
    const tokens = new Set([...ended, ...this.tokens()])
    if (tokens.size > 0) await this.erase([...tokens])
    if (!holdings.areComplete()) await this.#eraseOrphans()
  }

  /**
   * Erases the blocks that belong to no known consent. Such blocks can exist after the consents database was restored from an
   * older copy. Blocks of this node's own campaigns are kept, because even ended ones need them for their records.
   */
  async #eraseOrphans(): Promise<void> {
    const { holdings, blocks, consents, requester } = this.#components
    const own: Digest[] = []
    for await (const digest of requester.listBlocks()) own.push(digest)
    const erased = await blocks.removeAllBut(() => [...own, ...holdings.digests()])
    const reason = 'the restored consents do not list these blocks'
    if (erased > 0) consents.history.write('erased', 'all', 'done', { blocks: erased, shared: 0, reason })
    holdings.complete()
  }

  /** The IDs of the consent tokens whose data erasure is not fully recorded yet. */
  tokens(): readonly string[] {
    return [...this.#unwritten.values()].flatMap(({ tokens }) => [...tokens])
  }

  async #eraseOne(id: string | undefined, tokens: readonly string[]): Promise<ErasedBlockCounts> {
    const { holdings, blocks, executor } = this.#components
    try {
      const count = countsOf(
        await holdings.erase(tokens, blocks, async (digest) => executor.forget?.(digest)),
      )
      return id === undefined ? count : this.#write(id, tokens, count)
    } catch (error) {
      if (!(error instanceof AskeeError) || error.code !== 'consent/not-written' || id === undefined)
        throw error
      // The erasure succeeded but was not recorded.
      return this.#remember(id, tokens, countsOf(error.details as ErasureResult), error)
    }
  }

  /**
   * Records an erasure in the consent history. The revocation is written to disk first, so that the history never shows an
   * erasure for a consent that is still live.
   */
  #write(id: string, tokens: readonly string[], count: ErasedBlockCounts): ErasedBlockCounts {
    const { consents } = this.#components
    const all = maxCounts(count, this.#unwritten.get(id) ?? NOTHING)
    try {
      consents.settle(id)
      consents.history.write('erased', id, 'done', { blocks: all.erased, shared: all.shared })
      this.#unwritten.delete(id)
      return all
    } catch (error) {
      return this.#remember(id, tokens, count, error)
    }
  }

  #remember(
    id: string,
    tokens: readonly string[],
    count: ErasedBlockCounts,
    error: unknown,
  ): ErasedBlockCounts {
    const before = this.#unwritten.get(id)
    const all = maxCounts(count, before ?? NOTHING)
    this.#unwritten.set(id, { ...all, tokens: new Set([...(before?.tokens ?? []), ...tokens]) })
    if (before === undefined) {
      const fields = { consent: id, error: errorText(error) }
      this.#components.logger.error(fields, 'data was erased, but the erasure could not be recorded')
    }
    return all
  }
}

function countsOf({ erased, shared }: ErasureResult): ErasedBlockCounts {
  return { erased: erased.length, shared: shared.length }
}

/** Merges the block counts of two attempts at one erasure by taking the maximum, because a retry finds fewer blocks left. */
function maxCounts(a: ErasedBlockCounts, b: ErasedBlockCounts): ErasedBlockCounts {
  return { erased: Math.max(a.erased, b.erased), shared: Math.max(a.shared, b.shared) }
}
