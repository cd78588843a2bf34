import {
  decodeChunkIndex,
  MAX_CHUNK_BYTES,
  MAX_CHUNK_INDEX_BYTES,
  totalBytes,
} from '@askee/compute-protocol/checkpoint-index'
import { requiresZkProof } from '@askee/compute-protocol/manifest'
import {
  type ChunkedCheckpoint,
  type ProgressReport,
  progressReportSchema,
} from '@askee/compute-protocol/messages'
import { storeAndPinBlock } from '@askee/compute-protocol/pinned-block'
import {
  AskeeError,
  type Digest,
  errorCode,
  errorText,
  type Fuel,
  type LeaseId,
  type NodeId,
} from '@askee/core'
import type { Campaign } from './campaign.ts'
import { handleForRegistered, type RequesterContext, requireLease } from './context.ts'
import { CheckpointVotes, type ReportedCheckpoint } from './coordinator/checkpoint-votes.ts'
import type { CoordinatorEffect, EffectOf } from './coordinator/events.ts'
import type { LeaseRecord } from './coordinator/state.ts'

/** The blocks of one checkpoint. They stay pinned while the task needs them or a node is downloading them. */
interface Pinned {
  readonly pins: Map<Digest, () => void>
  bytes: number
  users: number
}

/** The slowest accepted download, in bytes per ms (0.25 Mbit/s), so that a slow node cannot block later checkpoints. */
const MIN_DOWNLOAD_RATE = 31
const DOWNLOAD_SLACK = 60_000

/** Receives progress reports, downloads checkpoints that f+1 replicas agree on, and serves them to resuming nodes. */
export class AgreedCheckpointService {
  readonly #ctx: RequesterContext
  readonly #votes = new WeakMap<Campaign, CheckpointVotes>()
  /** The newest checkpoint of each task, keyed by campaign id and task index. */
  readonly #current = new Map<string, Pinned>()
  /** The checkpoints that nodes may download to resume a task, by node and lease. */
  readonly #lent = new Map<NodeId, Map<LeaseId, Pinned>>()
  readonly #borrowers = new Map<LeaseId, NodeId>()
  /** For each lease, the index digest of the checkpoint that is being downloaded from its node. */
  readonly #downloads = new Map<LeaseId, Digest>()
  /** The checkpoint that each lease handed over last. A failed download is not repeated, because its node is waiting to stop. */
  readonly #handovers = new WeakMap<LeaseRecord, Digest>()
  readonly #all = new Set<Pinned>()
  #bytes = 0

  constructor(ctx: RequesterContext) {
    this.#ctx = ctx
  }

  /** Registers the handlers of progress reports. The returned function unregisters them and unpins all checkpoints. */
  open(): () => void {
    const closers = (['progress', 'handover'] as const).map((protocol) =>
      handleForRegistered(this.#ctx, protocol, progressReportSchema, (from, report) => {
        this.#receive(from, report, protocol === 'handover')
        return { keep: this.#downloads.get(report.lease) ?? null }
      }),
    )
    return () => {
      for (const close of closers) close()
      for (const { pins } of this.#all) for (const unpin of pins.values()) unpin()
      this.#all.clear()
    }
  }

  /** Pins the checkpoints recorded in the journal after a restart, skipping any whose index block is missing. */
  async restore(campaign: Campaign): Promise<void> {
    const { blocks } = this.#ctx
    const { active, tasks } = campaign.state
    for (const task of Object.keys(active).map(Number)) {
      const checkpoint = tasks[task]?.checkpoints.agreed
      const index = checkpoint && (await blocks.get(checkpoint.index))
      if (!checkpoint || !index) continue
      const pinned = this.#create(checkpoint.bytes)
      const digests = new Set([checkpoint.index, ...decodeChunkIndex(index).map(({ digest }) => digest)])
      for (const digest of digests) pinned.pins.set(digest, blocks.pin(digest))
      this.#current.set(keyOf(campaign, task), pinned)
    }
  }

  /**
   * Returns the checkpoint from which a new lease resumes, or null. Allows the lease's node to download the checkpoint until
   * the node sends its first progress report.
   */
  lend(campaign: Campaign, { lease, node, task }: EffectOf<'assign'>): ChunkedCheckpoint | null {
    const checkpoint = campaign.state.tasks[task]?.checkpoints.agreed
    const pinned = this.#current.get(keyOf(campaign, task))
    if (!checkpoint || !pinned?.pins.has(checkpoint.index)) return null
    pinned.users++
    this.#lent.set(node, (this.#lent.get(node) ?? new Map()).set(lease, pinned))
    this.#borrowers.set(lease, node)
    return { index: checkpoint.index, fuel: BigInt(checkpoint.fuel) as Fuel, cpuTime: checkpoint.cpuTime }
  }

  /** Whether the block belongs to a checkpoint that the peer was assigned to resume from. */
  isFor(peer: NodeId, digest: Digest): boolean {
    const lent = this.#lent.get(peer)?.values()
    return lent?.some(({ pins }) => pins.has(digest)) ?? false
  }

  /** Deletes the checkpoints that become unnecessary when the given effects decide a task or end a lease. */
  carryOut(campaign: Campaign, effects: readonly CoordinatorEffect[]): void {
    for (const effect of effects) {
      if (effect.type === 'unwatch') this.#reclaim(effect.lease)
      if (effect.type !== 'accepted' && effect.type !== 'undecidable') continue
      this.#votes.get(campaign)?.forget(effect.task)
      this.#release(this.#current.get(keyOf(campaign, effect.task)))
      this.#current.delete(keyOf(campaign, effect.task))
    }
  }

  #receive(node: NodeId, report: ProgressReport, isHandover: boolean): void {
    const { loop, clock } = this.#ctx
    const { campaign, lease } = requireLease(this.#ctx, node, report)
    const { lease: id, cpuTime, fuel, checkpoint } = report
    this.#reclaim(id)
    loop.post(campaign, { type: 'advanced', now: clock.now(), node, lease: id, cpuTime, fuel: `${fuel}` })
    if (checkpoint === null || lease.stage !== 'live' || requiresZkProof(campaign.signed.manifest)) return
    if (isHandover && this.#handovers.get(lease) === checkpoint.index) return
    const votes = this.#votes.get(campaign) ?? new CheckpointVotes()
    this.#votes.set(campaign, votes)
    const agreed = votes.add(campaign.state, lease, checkpoint, clock.monotonic(), isHandover)
    if (agreed === undefined) return
    if (isHandover) this.#handovers.set(lease, checkpoint.index)
    this.#downloads.set(id, checkpoint.index)
    void this.#download(campaign, lease, agreed).finally(() => {
      this.#downloads.delete(id)
      votes.downloaded(lease, clock.monotonic())
    })
  }

  /** Downloads an agreed checkpoint's missing chunks. Never rejects: on failure the task keeps its older checkpoint. */
  async #download(campaign: Campaign, lease: LeaseRecord, agreed: ReportedCheckpoint): Promise<void> {
    const { id, node, task } = lease
    const { mesh, blocks, clock, timers, loop, logger, init } = this.#ctx
    const timeout = new AbortController()
    const signal = AbortSignal.any([campaign.abort.signal, timeout.signal])
    const pinned = this.#create(0)
    const fetch = async (digest: Digest, maxBytes: number): Promise<Uint8Array> => {
      // With f = 0 no honest node vouches for the index, and the mesh reads the local store first.
      if (campaign.state.config.f === 0 && node !== mesh.self) await this.#assertNotPrivate(digest)
      // The mesh verifies each block against its digest.
      const bytes = await mesh.getBlock(digest, { providers: [node], maxBytes, signal, keep: false })
      if (!pinned.pins.has(digest)) pinned.pins.set(digest, await storeAndPinBlock(blocks, bytes))
      return bytes
    }
    let cancelTimeout = (): void => {}
    try {
      const chunks = decodeChunkIndex(await fetch(agreed.index, MAX_CHUNK_INDEX_BYTES))
      const bytes = totalBytes(chunks)
      const key = keyOf(campaign, task)
      if (this.#bytes - (this.#current.get(key)?.bytes ?? 0) + bytes > init.checkpointBytes) {
        throw new AskeeError('blocks/full', 'checkpoints have used up their share of the storage')
      }
      pinned.bytes = bytes
      this.#bytes += bytes
      cancelTimeout = timers.after(DOWNLOAD_SLACK + bytes / MIN_DOWNLOAD_RATE, () => timeout.abort())
      for (const chunk of chunks) {
        if ((await fetch(chunk.digest, MAX_CHUNK_BYTES)).byteLength === chunk.bytes) continue
        throw new AskeeError('compute/checkpoint', 'a chunk has another size than its index states')
      }
      const checkpoint = { ...agreed, fuel: `${agreed.fuel}`, bytes }
      await loop.feed(campaign, { type: 'checkpoint-stored', now: clock.now(), task, checkpoint })
      if (campaign.state.tasks[task]?.outcome !== null) return
      this.#release(this.#current.get(key))
      this.#current.set(key, pinned)
      pinned.users++
    } catch (error) {
      logger.debug({ lease: id, error: errorText(error) }, 'a checkpoint could not be downloaded')
      const code = errorCode(error) ?? 'compute/checkpoint'
      if (!campaign.abort.signal.aborted && campaign.state.leases.get(id)?.stage === 'live')
        loop.post(campaign, { type: 'checkpoint-failed', now: clock.now(), code })
    } finally {
      cancelTimeout()
      this.#release(pinned)
    }
  }

  /**
   * Throws if this node already stores the block for something other than a checkpoint, such as another campaign's input. By
   * listing that block in a checkpoint, a worker could make the requester leak it to the next replica. Blocks of other
   * checkpoints are allowed, because tasks often have equal memory contents.
   */
  async #assertNotPrivate(digest: Digest): Promise<void> {
    if (!(await this.#ctx.blocks.has(digest))) return
    if (this.#all.values().some(({ pins }) => pins.has(digest))) return
    const text = 'the checkpoint names a local block that is not part of a checkpoint'
    throw new AskeeError('compute/checkpoint', text)
  }

  #create(bytes: number): Pinned {
    const pinned = { pins: new Map(), bytes, users: 1 }
    this.#all.add(pinned)
    this.#bytes += bytes
    return pinned
  }

  #reclaim(lease: LeaseId): void {
    const node = this.#borrowers.get(lease)
    if (node === undefined) return
    const lent = this.#lent.get(node)
    this.#release(lent?.get(lease))
    this.#borrowers.delete(lease)
    if (lent?.delete(lease) && lent.size === 0) this.#lent.delete(node)
  }

  #release(pinned: Pinned | undefined): void {
    if (pinned === undefined || --pinned.users > 0 || !this.#all.delete(pinned)) return
    this.#bytes -= pinned.bytes
    for (const [digest, unpin] of pinned.pins) {
      unpin()
      // A block that another checkpoint has pinned stays. One that cannot be removed is evicted later.
      this.#ctx.blocks.remove(digest).catch(() => undefined)
    }
  }
}

function keyOf({ signed }: Campaign, task: number): string {
  return `${signed.id}/${task}`
}
