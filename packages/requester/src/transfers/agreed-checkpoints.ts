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
  type BlockProgress,
  type Digest,
  errorCode,
  errorText,
  type Fuel,
  type GetBlockOptions,
  type LeaseId,
  type NodeId,
} from '@askee/core'
import type { Campaign } from '../campaigns/campaign.ts'
import { handleForRegistered, type RequesterContext, requireLease } from '../context.ts'
import { type AuthoredCheckpoint, CheckpointVotes } from '../coordinator/checkpoint-votes.ts'
import type { CoordinatorEffect, EffectOf } from '../coordinator/state/events.ts'
import type { LeaseRecord } from '../coordinator/state/state.ts'
import { CheckpointBudget } from './checkpoint-budget.ts'

/** The blocks of one checkpoint. They stay pinned while the task needs them or a node is downloading them. */
interface Pinned {
  readonly campaign: Campaign
  readonly pins: Map<Digest, () => void>
  bytes: number
  users: number
}

/** A download is given up after this long without a complete chunk, so that its node cannot block later checkpoints. */
const CHUNK_TIMEOUT = 600_000
const RETRY_DELAY = 5000
const POSTPONED = new AskeeError(
  'compute/checkpoint',
  'the volunteer has paused, or its line is too slow for the saved work',
)
/**
 * Errors that also occur once in a healthy task. Its node deletes the checkpoint when the task finishes, and a chunk that another
 * task's download is just storing looks private.
 */
const RACE_CODES = ['mesh/not-found', 'compute/checkpoint']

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
  /** The rate at which each lease's node uploaded last, in bytes per ms. */
  readonly #rates = new WeakMap<LeaseRecord, number | undefined>()
  /** The leases for which a download has failed with one of `RACE_CODES`. Only further failures are reported. */
  readonly #failedOnce = new WeakSet<LeaseRecord>()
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
      const pinned = this.#create(campaign, checkpoint.bytes)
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
    return this.campaignOf(peer, digest) !== undefined
  }

  campaignOf(peer: NodeId, digest: Digest): Campaign | undefined {
    const lent = this.#lent.get(peer)?.values()
    return lent?.find(({ pins }) => pins.has(digest))?.campaign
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
    void this.#download(campaign, lease, agreed, isHandover).finally(() => {
      this.#downloads.delete(id)
      votes.downloaded(lease, clock.monotonic())
    })
  }

  /** Downloads an agreed checkpoint's missing chunks. Never rejects: on failure the task keeps its older checkpoint. */
  async #download(
    campaign: Campaign,
    lease: LeaseRecord,
    agreed: AuthoredCheckpoint,
    isHandover: boolean,
  ): Promise<void> {
    const { id, node, task } = lease
    const { blocks, clock, loop, logger, init, transfers } = this.#ctx
    const pinned = this.#create(campaign, 0)
    const savedTime = agreed.cpuTime - (campaign.state.tasks[task]?.checkpoints.agreed?.cpuTime ?? 0)
    const budget = new CheckpointBudget(clock, savedTime, isHandover, this.#rates.get(lease))
    const subject = { peer: node, direction: 'download', kind: 'checkpoint' } as const
    let missingBytes = 0
    const onProgress = (progress: BlockProgress): void => {
      const { added, limit } = progress
      budget.record(progress)
      // A download waits for the end of a pause only if it has begun.
      if (!budget.allows(missingBytes) || (limit === 'paused' && missingBytes === 0)) throw POSTPONED
      transfers.update(campaign, subject, id, { added, limit, totalBytes: missingBytes })
    }
    const fetch = async (digest: Digest, maxBytes: number): Promise<Uint8Array> => {
      const bytes = await this.#fetch(campaign, lease, digest, { maxBytes, onProgress })
      if (!pinned.pins.has(digest)) pinned.pins.set(digest, await storeAndPinBlock(blocks, bytes))
      return bytes
    }
    try {
      const chunks = decodeChunkIndex(await fetch(agreed.index, MAX_CHUNK_INDEX_BYTES))
      const bytes = totalBytes(chunks)
      const key = keyOf(campaign, task)
      if (this.#bytes - (this.#current.get(key)?.bytes ?? 0) + bytes > init.checkpointBytes) {
        throw new AskeeError('blocks/full', 'checkpoints have used up their share of the storage')
      }
      pinned.bytes = bytes
      this.#bytes += bytes
      for (const [digest, size] of new Map(chunks.map((chunk) => [chunk.digest, chunk.bytes])))
        if (!(await blocks.has(digest))) missingBytes += size
      if (!budget.allows(missingBytes)) throw POSTPONED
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
      const isLive = !campaign.abort.signal.aborted && campaign.state.leases.get(id)?.stage === 'live'
      if (error === POSTPONED || !isLive) return
      if (RACE_CODES.includes(code) && !this.#failedOnce.has(lease)) this.#failedOnce.add(lease)
      else loop.post(campaign, { type: 'checkpoint-failed', now: clock.now(), code })
    } finally {
      this.#rates.set(lease, budget.bytesPerMs)
      transfers.end(campaign, subject, id)
      this.#release(pinned)
    }
  }

  /** Fetches one block of a checkpoint. It waits out an outage, unless another node has begun to replace the lease. */
  async #fetch(
    campaign: Campaign,
    lease: LeaseRecord,
    digest: Digest,
    options: GetBlockOptions,
  ): Promise<Uint8Array> {
    const { mesh, timers } = this.#ctx
    // With f = 0 no honest node vouches for the index, and the mesh reads the local store first.
    if (campaign.state.config.f === 0 && lease.node !== mesh.self) await this.#assertNotPrivate(digest)
    const timeout = new AbortController()
    const cancel = timers.after(CHUNK_TIMEOUT, () => timeout.abort(POSTPONED))
    const signal = AbortSignal.any([campaign.abort.signal, timeout.signal])
    try {
      for (;;) {
        try {
          return await mesh.getBlock(digest, { ...options, providers: [lease.node], signal, keep: false })
        } catch (error) {
          const { leases, tasks } = campaign.state
          const isReplaced = tasks[lease.task]?.leases.some(
            (id) => (leases.get(id)?.issued ?? 0) > (lease.progress?.at ?? lease.issued),
          )
          const isOutage = errorCode(error) === 'mesh/unreachable' || errorCode(error) === 'mesh/timeout'
          if (!isOutage || isReplaced || leases.get(lease.id)?.stage !== 'live') throw error
        }
        await timers.sleep(RETRY_DELAY, signal)
      }
    } finally {
      cancel()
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

  #create(campaign: Campaign, bytes: number): Pinned {
    const pinned = { campaign, pins: new Map(), bytes, users: 1 }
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
