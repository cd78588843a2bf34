import { storeAndPinBlock } from '@askee/compute-protocol/pinned-block'
import { AskeeError, type BlockStore, type CampaignId, type Digest, toFileError } from '@askee/core'
import type { StorageProblem } from './api.ts'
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

/** The space that results may take. */
export interface ResultQuota {
  /** Reports how much of the storage limit the results take, and returns how much more they may take. */
  reserve(bytes: number): number
  /** How much more may be written to the disk. */
  freeDiskBytes(): number
}

export function toStorageProblem(error: unknown): StorageProblem {
  return toFileError(error)?.code === 'file/disk-full' ? 'disk-full' : 'disk-error'
}

/** Stores the outputs of all campaigns: small ones in the journal, large ones as files. */
export class OutputStore {
  readonly #journal: Journal
  readonly #files: BlockStore | undefined
  readonly #quota: ResultQuota | undefined
  /** Each campaign's last output, if it could not be stored. */
  readonly #refused = new Map<CampaignId, { readonly bytes: number; readonly problem?: StorageProblem }>()

  /** @param files an unbounded store; without it every output goes into the journal */
  constructor(journal: Journal, files?: BlockStore, quota?: ResultQuota) {
    this.#quota = quota
    this.#journal = journal
    this.#files = files
  }

  usedBytes(): number {
    return this.#journal.usedBytes() + (this.#files?.size() ?? 0)
  }

  /** What prevents storing the campaign's next output. By default, that is as large as the one that was last refused. */
  shortage(
    campaign: CampaignId,
    bytes = this.#refused.get(campaign)?.bytes ?? 0,
  ): StorageProblem | undefined {
    if (this.#quota === undefined) return undefined
    if (this.#quota.reserve(this.usedBytes()) < bytes) return 'storage-limit'
    return this.#quota.freeDiskBytes() < bytes ? 'disk-full' : undefined
  }

  /** Like {@link shortage}, but also reports a failed write that has not been repeated yet. */
  problem(campaign: CampaignId): StorageProblem | undefined {
    return this.shortage(campaign) ?? this.#refused.get(campaign)?.problem
  }

  /** Throws `compute/journal` if a new output of this size does not fit. */
  assertSpace(campaign: CampaignId, bytes: number): void {
    if (this.shortage(campaign, bytes) === undefined) {
      if (this.#refused.get(campaign)?.problem === undefined) this.#refused.delete(campaign)
      return
    }
    this.#refused.set(campaign, { bytes })
    throw new AskeeError('compute/journal', 'there is no space for an output')
  }

  forget(campaign: CampaignId): void {
    this.#refused.delete(campaign)
  }

  /** Writes a large output to its file. Throws `compute/journal` if that fails. */
  async keep(campaign: CampaignId, bytes: Uint8Array, digest: Digest): Promise<StoredOutput> {
    const files = this.#files
    if (files === undefined || bytes.byteLength <= MAX_JOURNALED_OUTPUT_BYTES) {
      return { attachments: { outputs: [bytes] }, release: () => undefined }
    }
    try {
      this.#journal.catalog.recordExitCode(campaign, digest, bytes)
      const release = await storeAndPinBlock(files, bytes, () => files.put(bytes, digest))
      // Another output may have been refused for its size meanwhile.
      if (this.#refused.get(campaign)?.problem !== undefined) this.#refused.delete(campaign)
      return { attachments: { files: [digest] }, release }
    } catch (cause) {
      this.#refused.set(campaign, { bytes: bytes.byteLength, problem: toStorageProblem(cause) })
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
