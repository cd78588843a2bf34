import { CooperativeYield, type Digest, digestOf } from '@askee/core'
import type { Checkpoint } from '@askee/sandbox'
import { type Chunk, encodeChunkIndex, splitCheckpoint } from '../protocol/checkpoint-index.ts'
import type { WorkerContext } from './context.ts'
import type { Permit } from './gated-work.ts'

/** A reference-counted checkpoint in the block store. Its blocks are pinned until the last reference is released. */
export interface StoredCheckpoint {
  readonly index: Digest
  readonly chunks: readonly Chunk[]
  /** Adds a reference, which must be released with `release`. */
  retain(): void
  /** Releases one reference. After the last one, the blocks are deleted, or with `keep` left on disk until they are evicted. */
  release(blocks: 'delete' | 'keep'): void
}

/** Stores checkpoints as blocks that count against a consent. A chunk that is already pinned is not written again. */
export class CheckpointStore {
  readonly #context: Pick<WorkerContext, 'gated' | 'clock' | 'timers'>
  /** Pinned blocks by consent and digest. */
  readonly #pinned = new Map<string, { holders: number; readonly unpin: () => void }>()

  constructor(context: Pick<WorkerContext, 'gated' | 'clock' | 'timers'>) {
    this.#context = context
  }

  /**
   * Stores and pins a checkpoint.
   * @param form `whole` for a requester that downloads checkpoints as one block
   * @param isReferenced returns whether a saved task still needs a block; releasing the checkpoint never deletes such a block
   * @throws AskeeError `consent/*`, `blocks/full`, or an I/O error; the partial checkpoint is then deleted
   */
  async write(
    permit: Permit,
    checkpoint: Checkpoint,
    form: 'chunks' | 'whole',
    isReferenced: (digest: Digest) => boolean,
  ): Promise<StoredCheckpoint> {
    const turn = new CooperativeYield(this.#context)
    const digests: Digest[] = []
    const put = async (bytes: Uint8Array): Promise<Digest> => {
      const digest = await this.#pin(permit, bytes)
      digests.push(digest)
      await turn.pause()
      return digest
    }
    let holders = 1
    const release: StoredCheckpoint['release'] = (blocks) => {
      if (--holders !== 0) return
      for (const digest of digests)
        this.#unpin(permit.consent, digest, isReferenced(digest) ? 'keep' : blocks)
    }
    try {
      const chunks: Chunk[] = []
      for (const bytes of form === 'whole' ? [checkpoint] : splitCheckpoint(checkpoint)) {
        chunks.push({ digest: await put(bytes), bytes: bytes.byteLength })
      }
      return { index: await put(encodeChunkIndex(chunks)), chunks, retain: () => void holders++, release }
    } catch (error) {
      release('delete')
      throw error
    }
  }

  async #pin(permit: Permit, bytes: Uint8Array): Promise<Digest> {
    const digest = digestOf(bytes)
    const key = `${permit.consent}/${digest}`
    if (!this.#pinned.has(key)) {
      const unpin = await this.#context.gated.keep(permit, null, bytes)
      // Another task may have written the same chunk meanwhile.
      if (this.#pinned.has(key)) unpin()
      else this.#pinned.set(key, { holders: 0, unpin })
    }
    ;(this.#pinned.get(key) as { holders: number }).holders++
    return digest
  }

  #unpin(consent: string, digest: Digest, blocks: 'delete' | 'keep'): void {
    const key = `${consent}/${digest}`
    const pinned = this.#pinned.get(key)
    if (pinned === undefined || --pinned.holders > 0) return
    this.#pinned.delete(key)
    pinned.unpin()
    if (blocks === 'delete') this.#context.gated.discard(consent, digest)
  }
}
