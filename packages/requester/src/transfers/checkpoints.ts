import { allowsSingleNodeCheckpoints } from '@askee/compute-protocol/manifest'
import { checkpointSchema, type LegacyCheckpointRef } from '@askee/compute-protocol/messages'
import { MAX_LEGACY_CHECKPOINT_BYTES } from '@askee/compute-protocol/names'
import { type CampaignId, type Digest, errorText, type NodeId } from '@askee/core'
import type { Campaign } from '../campaigns/campaign.ts'
import { handleForRegistered, type RequesterContext, requireLease } from '../context.ts'
import type { LeaseRecord } from '../coordinator/state/state.ts'

/** The largest checkpoint takes 18 minutes at 0.5 Mbit/s. */
const DOWNLOAD_TIMEOUT = 20 * 60_000

/**
 * Handles checkpoints from workers without the feature `long-tasks`, which send each checkpoint as one block. No other replica
 * confirms these checkpoints, so they are used only with f = 0. A node that resumed from a forged checkpoint would vote for a
 * wrong result.
 */
export class LegacyCheckpointService {
  readonly #ctx: RequesterContext
  /** Unpin functions for each task's checkpoint. */
  readonly #pins = new Map<string, () => void>()
  /** The task for which a node may download a checkpoint, by keys of the form `node/digest`. */
  readonly #given = new Map<string, { readonly campaign: CampaignId; readonly task: number }>()
  /** The leases whose checkpoint is being downloaded. Newer ones are skipped meanwhile. */
  readonly #downloading = new Set<LeaseRecord>()

  constructor(ctx: RequesterContext) {
    this.#ctx = ctx
  }

  /** Handles checkpoint messages until the returned function is called. */
  open(): () => void {
    const close = handleForRegistered(this.#ctx, 'checkpoint', checkpointSchema, (from, message) => {
      const { campaign, lease } = requireLease(this.#ctx, from, message)
      if (allowsSingleNodeCheckpoints(campaign.signed.manifest) && campaign.state.plan.checkpointQuorum === 1)
        void this.#download(campaign, lease, message.saved)
      return {}
    })
    return () => {
      close()
      for (const unpin of this.#pins.values()) unpin()
      this.#pins.clear()
      this.#given.clear()
    }
  }

  /** Whether the peer holds a lease of a task that resumes from the checkpoint with this digest. */
  isFor(peer: NodeId, digest: Digest): boolean {
    const given = this.#given.get(`${peer}/${digest}`)
    const leases = given && this.#ctx.find(given.campaign)?.state.leases.ofNode(peer)
    return leases?.some(({ task }) => task === given?.task) ?? false
  }

  /** Returns the checkpoints from which the node can resume these tasks, and allows the node to download them. */
  async give({ state }: Campaign, node: NodeId, tasks: number[]): Promise<Map<number, LegacyCheckpointRef>> {
    const given = new Map<number, LegacyCheckpointRef>()
    if (!state.nodes[node]?.features?.includes('checkpoints')) return given
    for (const task of tasks) {
      const saved = state.tasks[task]?.checkpoints.unconfirmed
      if (!saved || !(await this.#ctx.blocks.has(saved.checkpoint))) continue
      this.#given.set(`${node}/${saved.checkpoint}`, { campaign: state.config.campaign, task })
      given.set(task, saved)
    }
    return given
  }

  /** Downloads and pins a checkpoint. Never rejects: on failure, the next node runs the task from the start. */
  async #download(campaign: Campaign, lease: LeaseRecord, saved: LegacyCheckpointRef): Promise<void> {
    const { id, node, task } = lease
    const { mesh, blocks, clock, timers, loop, logger } = this.#ctx
    if (this.#downloading.has(lease)) return
    this.#downloading.add(lease)
    const timeout = new AbortController()
    const cancelTimeout = timers.after(DOWNLOAD_TIMEOUT, () => timeout.abort())
    try {
      // The mesh reads the local store first, so a node could name a private block and have it served to the next one.
      if (node !== mesh.self && (await blocks.has(saved.checkpoint))) return
      const signal = AbortSignal.any([campaign.abort.signal, timeout.signal])
      const options = { providers: [node], maxBytes: MAX_LEGACY_CHECKPOINT_BYTES, signal }
      await mesh.getBlock(saved.checkpoint, options)
      // The campaign ended meanwhile, so nothing would unpin the block.
      if (campaign.state.phase !== 'running') return
      const unpin = blocks.pin(saved.checkpoint)
      campaign.unpin.push(unpin)
      await loop.feed(campaign, { type: 'saved', now: clock.now(), node, lease: id, saved })
      const key = `${campaign.signed.id}/${task}`
      this.#pins.get(key)?.()
      this.#pins.set(key, unpin)
    } catch (error) {
      logger.debug({ lease: id, error: errorText(error) }, 'a checkpoint could not be fetched')
    } finally {
      cancelTimeout()
      this.#downloading.delete(lease)
    }
  }
}
