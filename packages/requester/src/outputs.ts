import { storeAndPinBlock } from '@askee/compute-protocol/pinned-block'
import { AskeeError, type BlockStore, type CampaignId, type Digest } from '@askee/core'
import type { JournalAttachments } from './campaign.ts'
import type { Journal } from './journal.ts'

/** Outputs above this many bytes are stored as separate files, and the journal holds only their digests. */
const MAX_JOURNALED_OUTPUT_BYTES = 64 * 1024

/** A stored output: either already in its own file, or to be written to the journal with its event. */
interface StoredOutput {
  /** The data to write to the journal together with the event. */
  readonly attachments: JournalAttachments
  /** Unpins the output's file. Call it once the event is journaled; the journal entry then keeps the file alive. */
  readonly release: () => void
}

export type ByteRange = { readonly offset: number; readonly length: number }

/** Stores the outputs of all campaigns: small ones in the journal, large ones as files. */
export class OutputStore {
  readonly #journal: Journal
  readonly #files: BlockStore | undefined

  /** @param files an unbounded store; without it every output goes into the journal */
  constructor(journal: Journal, files?: BlockStore) {
    this.#journal = journal
    this.#files = files
  }

  /** Writes a large output to its file. Throws `compute/journal` if that fails. */
  async keep(bytes: Uint8Array, digest: Digest): Promise<StoredOutput> {
    const files = this.#files
    if (files === undefined || bytes.byteLength <= MAX_JOURNALED_OUTPUT_BYTES) {
      return { attachments: { outputs: [bytes] }, release: () => undefined }
    }
    try {
      const release = await storeAndPinBlock(files, bytes, () => files.put(bytes, digest))
      return { attachments: { files: [digest] }, release }
    } catch (cause) {
      throw new AskeeError('compute/journal', 'an output could not be written', {}, { cause })
    }
  }

  async read(campaign: CampaignId, digest: Digest, range?: ByteRange): Promise<Uint8Array | undefined> {
    if (this.#journal.hasFile(campaign, digest))
      return range ? this.#files?.readRange(digest, range.offset, range.length) : this.#files?.get(digest)
    const bytes = this.#journal.blob(campaign, digest)
    return range ? bytes?.subarray(range.offset, range.offset + range.length) : bytes
  }

  /** Size of an output in bytes, without reading it. */
  async sizeOf(campaign: CampaignId, digest: Digest): Promise<number | undefined> {
    if (this.#journal.hasFile(campaign, digest)) return this.#files?.sizeOf(digest)
    return this.#journal.blobSize(campaign, digest)
  }

  /** Deletes files that no campaign refers to. */
  async tidy(): Promise<void> {
    await this.#files?.removeAllBut(() => this.#journal.files())
  }
}
