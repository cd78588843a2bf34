import { partialNameOf } from '@askee/compute-protocol/partial-name'
import { storeAndPinOutput, type TaskOutput } from '@askee/compute-protocol/task-output'
import {
  AskeeError,
  type BlockStore,
  type CampaignId,
  type Digest,
  errorCode,
  type GetBlockOptions,
  isDiskFull,
  type LeaseId,
  type Mesh,
} from '@askee/core'
import type { StorageProblem } from '../api.ts'
import type { JournalAttachments } from '../campaigns/campaign.ts'
import type { CampaignRegistry } from '../campaigns/campaigns.ts'
import { EXIT_RECORD_BYTES } from '../campaigns/catalog.ts'
import type { Journal } from '../journal/journal.ts'

/** Outputs above this many bytes are stored as separate files, and the journal holds only their digests. */
const MAX_JOURNALED_OUTPUT_BYTES = 64 * 1024
/** Concurrent downloads share the storage limit, so each checks it again after this many bytes. */
const SPACE_CHECK_BYTES = 4 * 1024 * 1024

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
  /** How much more may be written to the disk now. It may begin to free space for an output of `wanted` bytes. */
  freeDiskBytes(wanted: number): number
}

export function toStorageProblem(error: unknown): StorageProblem {
  return isDiskFull(error) ? 'disk-full' : 'disk-error'
}

/** Stores the outputs of all campaigns: small ones in the journal, large ones as files. */
export class OutputStore {
  readonly #journal: Journal
  readonly #files: BlockStore | undefined
  readonly #quota: ResultQuota | undefined
  /** Each campaign's last output, if it could not be stored. */
  readonly #refused = new Map<CampaignId, { readonly bytes: number; readonly problem?: StorageProblem }>()
  readonly #campaigns: Pick<CampaignRegistry, 'running'> | undefined
  /** The bytes that each partial file lacks. They do not count as used, or a mere claim to a huge output would block all others. */
  readonly #unreceived = new Map<Digest, number>()

  /** @param files an unbounded store; without it every output goes into the journal */
  constructor(
    journal: Journal,
    files?: BlockStore,
    quota?: ResultQuota,
    campaigns?: Pick<CampaignRegistry, 'running'>,
  ) {
    this.#campaigns = campaigns
    this.#quota = quota
    this.#journal = journal
    this.#files = files
  }

  usedBytes(): number {
    let used = this.#journal.usedBytes() + (this.#files?.size() ?? 0)
    for (const [partial, bytes] of this.#unreceived) {
      if (this.#files?.partialSizeOf?.(partial) === undefined) this.#unreceived.delete(partial)
      else used -= bytes
    }
    return used
  }

  /** What prevents storing the campaign's next output. By default, that is as large as the one that was last refused. */
  shortage(
    campaign: CampaignId,
    bytes = this.#refused.get(campaign)?.bytes ?? 0,
  ): StorageProblem | undefined {
    if (this.#quota === undefined) return undefined
    if (this.#quota.reserve(this.usedBytes()) < bytes) return 'storage-limit'
    return this.#quota.freeDiskBytes(bytes) < bytes ? 'disk-full' : undefined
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
  async keep(campaign: CampaignId, bytes: TaskOutput, digest: Digest): Promise<StoredOutput> {
    const files = this.#files
    if (files === undefined || bytes.byteLength <= MAX_JOURNALED_OUTPUT_BYTES) {
      const whole = 'digest' in bytes ? Buffer.concat(await Array.fromAsync(bytes.read())) : bytes
      return { attachments: { outputs: [whole] }, release: () => undefined }
    }
    try {
      this.#journal.catalog.recordExitCode(campaign, digest, 'digest' in bytes ? bytes.tail : bytes)
      const release = await storeAndPinOutput(files, bytes, digest)
      // Another output may have been refused for its size meanwhile.
      if (this.#refused.get(campaign)?.problem !== undefined) this.#refused.delete(campaign)
      return { attachments: { files: [digest] }, release }
    } catch (cause) {
      this.#refused.set(campaign, { bytes: bytes.byteLength, problem: toStorageProblem(cause) })
      throw new AskeeError('compute/journal', 'an output could not be written', {}, { cause })
    }
  }

  /**
   * Downloads a lease's output into its file, continuing an earlier attempt. An output that the campaign has is not downloaded.
   * @throws AskeeError `compute/journal` if it cannot be stored, `mesh/*`, or the signal's reason
   */
  async download(
    mesh: Mesh,
    campaign: CampaignId,
    lease: LeaseId,
    digest: Digest,
    options: GetBlockOptions,
  ): Promise<StoredOutput> {
    const into = this.#files
    const journaled = this.#journal.blob(campaign, digest)
    if (journaled !== undefined || into === undefined) {
      const admit = async (bytes: number): Promise<void> => this.assertSpace(campaign, bytes)
      return this.keep(
        campaign,
        journaled ?? (await mesh.getBlock(digest, { ...options, keep: false, admit })),
        digest,
      )
    }
    const partial = partialNameOf(lease)
    let [size, checkedUntil] = [0, 0]
    const checks: Required<Pick<GetBlockOptions, 'admit' | 'onProgress'>> = {
      admit: async (bytes) => {
        size = bytes
        if (into.partialSizeOf?.(partial) !== bytes) this.assertSpace(campaign, bytes)
      },
      onProgress: (progress) => {
        options.onProgress?.(progress)
        if (progress.added === 0) return
        this.#unreceived.set(partial, size - progress.bytes)
        if (progress.bytes < checkedUntil) return
        checkedUntil = progress.bytes + SPACE_CHECK_BYTES
        if (this.shortage(campaign, 0) !== undefined) this.assertSpace(campaign, size)
      },
    }
    try {
      if (!(await this.has(campaign, digest)))
        await mesh.downloadBlock(digest, { ...options, ...checks, into, partial })
      return await this.#pinFile(into, campaign, digest)
    } catch (cause) {
      if (options.signal?.aborted || errorCode(cause)?.startsWith('mesh/')) throw cause
      await into.remove(partial).catch(() => undefined)
      if (errorCode(cause) === 'compute/journal') throw cause
      this.#refused.set(campaign, { bytes: size, problem: toStorageProblem(cause) })
      throw new AskeeError('compute/journal', 'an output could not be written', {}, { cause })
    }
  }

  async #pinFile(files: BlockStore, campaign: CampaignId, digest: Digest): Promise<StoredOutput> {
    const release = files.pin(digest)
    try {
      const size = (await files.sizeOf(digest)) ?? 0
      const tail = await files.readRange(digest, Math.max(0, size - EXIT_RECORD_BYTES), EXIT_RECORD_BYTES)
      if (tail === undefined)
        throw new AskeeError('compute/journal', 'an output was deleted before it was journaled')
      this.#journal.catalog.recordExitCode(campaign, digest, tail)
      if (this.#refused.get(campaign)?.problem !== undefined) this.#refused.delete(campaign)
      return { attachments: { files: [digest] }, release }
    } catch (error) {
      release()
      throw error
    }
  }

  /** Deletes what has arrived of a lease's output. Never rejects: `tidy` tries again. */
  async discardPartial(lease: LeaseId): Promise<void> {
    if (this.#unreceived.size === 0) return
    const partial = partialNameOf(lease)
    if (this.#files?.partialSizeOf?.(partial) !== undefined)
      await this.#files.remove(partial).catch(() => undefined)
  }

  /** Whether the campaign has an undamaged copy of the output. */
  async has(campaign: CampaignId, digest: Digest): Promise<boolean> {
    return (await this.read(campaign, digest, { offset: 0, length: 0 })) !== undefined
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
    await this.#files?.removeAllBut(() => {
      const leases = this.#campaigns?.running().flatMap(({ state }) => [...state.leases.values()]) ?? []
      const unrevealed = leases.filter(({ stage }) => stage === 'asked' || stage === 'committed')
      const partials = unrevealed.map(({ id }) => partialNameOf(id))
      // After a restart, a partial file's progress is unknown until its download continues.
      for (const partial of partials)
        if (!this.#unreceived.has(partial))
          this.#unreceived.set(partial, this.#files?.partialSizeOf?.(partial) ?? 0)
      return [...this.#journal.files(), ...partials]
    })
  }
}
