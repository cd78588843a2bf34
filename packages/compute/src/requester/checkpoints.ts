import {
  AskeeError,
  type BlockStore,
  type CampaignId,
  type Clock,
  type Digest,
  decode,
  encode,
  errorText,
  type Logger,
  type Mesh,
  type NodeId,
} from '@askee/core'
import type { LeaseRecord } from '../coordinator/state.ts'
import { allowsSingleNodeCheckpoints } from '../protocol/manifest.ts'
import { checkpointSchema, type LegacyCheckpointRef } from '../protocol/messages.ts'
import { COMPUTE_PROTOCOL_IDS, MAX_LEGACY_CHECKPOINT_BYTES, PROTOCOL_LIMITS } from '../protocol/names.ts'
import type { Campaign } from './campaign.ts'
import type { CoordinatorLoop } from './loop.ts'

export interface LegacyCheckpointServiceComponents {
  readonly mesh: Mesh
  readonly blocks: BlockStore
  readonly clock: Clock
  readonly logger: Logger
  readonly loop: CoordinatorLoop
  readonly find: (id: CampaignId) => Campaign | undefined
  /** Whether the node has registered for any of this requester's campaigns. */
  readonly isRegistered: (node: NodeId) => boolean
}

/**
 * Handles checkpoints from workers without the feature `long-tasks`, which send each checkpoint as one block. No other replica
 * confirms these checkpoints, so they are used only with f = 0. A node that resumed from a forged checkpoint would vote for a
 * wrong result.
 */
export class LegacyCheckpointService {
  readonly #components: LegacyCheckpointServiceComponents
  /** Unpin functions for each task's checkpoint. */
  readonly #pins = new Map<string, () => void>()
  /** Which node may download which checkpoint, as strings of the form `node/digest`. */
  readonly #given = new Set<string>()

  constructor(components: LegacyCheckpointServiceComponents) {
    this.#components = components
  }

  /** Handles checkpoint messages until the returned function is called. */
  open(): () => void {
    const { mesh } = this.#components
    const limits = PROTOCOL_LIMITS.checkpoint
    const close = mesh.handle(COMPUTE_PROTOCOL_IDS.checkpoint, limits, async ({ from, body }) => {
      if (!this.#components.isRegistered(from)) {
        throw new AskeeError('compute/not-registered', 'the node has not offered itself for any campaign')
      }
      const message = decode(body, checkpointSchema, limits.maxRequestBytes)
      const campaign = this.#components.find(message.campaign)
      const lease = campaign?.state.leases.get(message.lease)
      if (campaign === undefined || lease?.node !== from) {
        throw new AskeeError('compute/no-lease', 'the node has no such lease')
      }
      // With a checker, the honest node that resumes from a forged checkpoint would be blamed.
      if (allowsSingleNodeCheckpoints(campaign.signed.manifest) && campaign.state.config.check === undefined)
        void this.#download(campaign, lease, message.saved)
      return encode({})
    })
    return () => {
      close()
      for (const unpin of this.#pins.values()) unpin()
      this.#pins.clear()
      this.#given.clear()
    }
  }

  /** Whether the peer was assigned to resume from this block. Constant time. */
  isFor(peer: NodeId, digest: Digest): boolean {
    return this.#given.has(`${peer}/${digest}`)
  }

  /** Returns the checkpoints from which the node can resume these tasks, and allows the node to download them. */
  async give(
    campaign: Campaign,
    node: NodeId,
    tasks: readonly number[],
  ): Promise<ReadonlyMap<number, LegacyCheckpointRef>> {
    const given = new Map<number, LegacyCheckpointRef>()
    const { state } = campaign
    if (!state.nodes[node]?.features?.includes('checkpoints')) return given
    for (const task of tasks) {
      const saved = state.tasks[task]?.checkpoint
      if (saved === undefined || !(await this.#components.blocks.has(saved.checkpoint))) continue
      this.#given.add(`${node}/${saved.checkpoint}`)
      given.set(task, saved)
    }
    return given
  }

  /** Downloads and pins a checkpoint. Never rejects: on failure, the next node runs the task from the start. */
  async #download(
    campaign: Campaign,
    { id, node, task }: LeaseRecord,
    saved: LegacyCheckpointRef,
  ): Promise<void> {
    const { mesh, blocks, clock, loop, logger } = this.#components
    try {
      // The mesh reads the local store first, so a node could name a private block and have it served to the next one.
      if (node !== mesh.self && (await blocks.has(saved.checkpoint))) return
      const { signal } = campaign.abort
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
    }
  }
}
