import {
  type Chunk,
  encodeChunkIndex,
  splitCheckpoint,
  splitCheckpointStream,
  totalBytes,
} from '@askee/compute-protocol/checkpoint-index'
import { AskeeError, CooperativeYield, type Digest, digestOf } from '@askee/core'
import type { Checkpoint, SpooledCheckpoint } from '@askee/sandbox'
import type { WorkerContext } from '../context.ts'
import type { Permit } from '../execution/consent-guard.ts'

/** A reference-counted checkpoint in the block store. Its blocks are pinned until the last reference is released. */
export interface StoredCheckpoint extends SpooledCheckpoint {
  readonly index: Digest
  readonly chunks: readonly Chunk[]
  /** The size of the chunks that no other checkpoint had stored. */
  readonly writtenBytes: number
  /** Adds a reference, which must be released with `release`. */
  retain(): void
  /** Releases one reference. After the last one, the blocks are deleted, or with `keep` left on disk until they are evicted. */
  release(blocks: 'delete' | 'keep'): void
}

/** A checkpoint that is being written. */
interface Draft {
  readonly chunks: readonly Chunk[]
  add(chunk: Uint8Array): Promise<void>
  finish(): Promise<StoredCheckpoint>
  discard(blocks?: 'delete' | 'keep'): void
}

/** Stores checkpoints as blocks that count against a consent. A chunk that is already pinned is not written again. */
export class CheckpointStore {
  readonly #context: Pick<WorkerContext, 'gated' | 'clock' | 'timers'>
  /** Pinned blocks by consent and digest. */
  readonly #pinned = new Map<string, { holders: number; readonly unpin: () => void }>()
  readonly #onWrite: (bytes: number) => void

  constructor(
    context: Pick<WorkerContext, 'gated' | 'clock' | 'timers'>,
    onWrite = (_bytes: number): void => {},
  ) {
    this.#onWrite = onWrite
    this.#context = context
  }

  /**
   * Stores and pins a checkpoint.
   * @param isReferenced returns whether a saved task still needs a block; releasing the checkpoint never deletes such a block
   * @throws AskeeError `consent/*`, `blocks/full`, or an I/O error; the partial checkpoint is then deleted
   */
  async write(
    permit: Permit,
    checkpoint: Checkpoint,
    isReferenced: (digest: Digest) => boolean,
  ): Promise<StoredCheckpoint> {
    const draft = this.#begin(permit, isReferenced)
    try {
      for (const bytes of splitCheckpoint(checkpoint)) await draft.add(bytes)
      return await draft.finish()
    } catch (error) {
      draft.discard()
      throw error
    }
  }

  /**
   * Stores and pins a checkpoint while it arrives. If it does not fit on the disk, returns its bytes instead, so that the task
   * can still continue from it.
   * @throws whatever `parts` throws, or AskeeError `consent/*`; the partial checkpoint is then deleted
   */
  async spool(
    permit: Permit,
    parts: AsyncIterable<Uint8Array>,
    bytes: number,
    isReferenced: (digest: Digest) => boolean,
  ): Promise<StoredCheckpoint | Checkpoint> {
    const draft = this.#begin(permit, isReferenced)
    const readBack = async (): Promise<Checkpoint> => {
      const whole = new Uint8Array(bytes)
      let at = 0
      for await (const chunk of this.open(permit, draft.chunks).read()) {
        whole.set(chunk, at)
        at += chunk.byteLength
      }
      return whole
    }
    let stored: StoredCheckpoint | undefined
    try {
      let whole: Checkpoint | undefined
      let offset = 0
      for await (const chunk of splitCheckpointStream(parts)) {
        whole ??= await draft.add(chunk).then(() => undefined, readBack)
        whole?.set(chunk, offset)
        offset += chunk.byteLength
      }
      if (whole !== undefined) return whole
      stored = await draft.finish().catch(() => undefined)
      return stored ?? (await readBack())
    } finally {
      if (stored === undefined) draft.discard()
    }
  }

  /**
   * Stores and pins the chunks of another node's checkpoint. After a failure they stay on disk, so that an outage loses none.
   * @throws whatever `fetch` throws, or AskeeError `compute/checkpoint`, `consent/*`, `blocks/full`
   */
  async receive(
    permit: Permit,
    chunks: readonly Chunk[],
    fetch: (chunk: Chunk) => Promise<Uint8Array>,
    isReferenced: (digest: Digest) => boolean,
  ): Promise<StoredCheckpoint> {
    const draft = this.#begin(permit, isReferenced)
    try {
      for (const chunk of chunks) {
        const bytes = await fetch(chunk)
        if (bytes.byteLength !== chunk.bytes)
          throw new AskeeError(
            'compute/checkpoint',
            `chunk ${chunk.digest} has another size than its index states`,
          )
        await draft.add(bytes)
      }
      return await draft.finish()
    } catch (error) {
      draft.discard('keep')
      throw error
    }
  }

  /** Returns a reader of stored chunks. It throws AskeeError `compute/checkpoint` at one that is missing or damaged. */
  open(permit: Permit, chunks: readonly Chunk[]): SpooledCheckpoint {
    const { gated } = this.#context
    return {
      byteLength: totalBytes(chunks),
      async *read() {
        for (const { digest, bytes } of chunks) {
          const chunk = await gated.kept(permit, digest)
          if (chunk?.byteLength !== bytes)
            throw new AskeeError('compute/checkpoint', `chunk ${digest} is missing or damaged`)
          yield chunk
        }
      },
    }
  }

  #begin(permit: Permit, isReferenced: (digest: Digest) => boolean): Draft {
    const turn = new CooperativeYield(this.#context)
    const digests: Digest[] = []
    const chunks: Chunk[] = []
    let writtenBytes = 0
    const put = async (bytes: Uint8Array): Promise<Digest> => {
      const digest = digestOf(bytes)
      if (await this.#pin(permit, bytes, digest)) writtenBytes += bytes.byteLength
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
    return {
      chunks,
      add: async (bytes) => void chunks.push({ digest: await put(bytes), bytes: bytes.byteLength }),
      finish: async () => {
        const index = await put(encodeChunkIndex(chunks))
        return {
          ...this.open(permit, chunks),
          index,
          chunks,
          writtenBytes,
          retain: () => void holders++,
          release,
        }
      },
      discard: (blocks = 'delete') => release(blocks),
    }
  }

  /** Returns whether the block had to be written. */
  async #pin(permit: Permit, bytes: Uint8Array, digest: Digest): Promise<boolean> {
    const key = `${permit.consent}/${digest}`
    const isNew = !this.#pinned.has(key)
    if (isNew) {
      const unpin = await this.#context.gated.keep(permit, null, bytes, digest)
      this.#onWrite(bytes.byteLength)
      // Another task may have written the same chunk meanwhile.
      if (this.#pinned.has(key)) unpin()
      else this.#pinned.set(key, { holders: 0, unpin })
    }
    ;(this.#pinned.get(key) as { holders: number }).holders++
    return isNew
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
