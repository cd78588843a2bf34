import { encode, errorText, type LeaseId, type Logger, type Mesh, type NodeId } from '@askee/core'
import type { Feature } from '../protocol/features.ts'
import { goesOnElsewhere } from '../protocol/manifest.ts'
import type { checkpointSchema, SavedProgress } from '../protocol/messages.ts'
import { MAX_CHECKPOINT_BYTES, PROTOCOLS } from '../protocol/names.ts'
import type { ConsentBandwidth } from './consent-bandwidth.ts'
import type { GatedWork, Permit } from './gated-work.ts'
import type { Holdings } from './holdings.ts'

export interface CheckpointExchangeComponents {
  readonly mesh: Mesh
  readonly logger: Logger
  readonly gated: GatedWork
  readonly bandwidth: ConsentBandwidth
  readonly holdings: Holdings
  /** Whether the requester said that it knows the feature. */
  readonly knows: (requester: NodeId, feature: Feature) => boolean
}

/** A question or its answer, at most about. */
const MESSAGE_BYTES = 1024

/** Gives checkpoints to the requester and goes on from those of others, where one node's word decides. */
export class CheckpointExchange {
  readonly #components: CheckpointExchangeComponents

  constructor(components: CheckpointExchangeComponents) {
    this.#components = components
  }

  /** What another node saved of the task, or undefined: it begins anew. Never rejects. */
  async fetch(
    permit: Permit,
    saved: SavedProgress,
    signal: AbortSignal,
  ): Promise<{ checkpoint: Uint8Array; spent: number } | undefined> {
    if (!goesOnElsewhere(permit.manifest)) return undefined
    try {
      const limits = { maxBytes: MAX_CHECKPOINT_BYTES, signal }
      const checkpoint = await this.#components.gated.fetch(permit, saved.checkpoint, limits)
      // The time that a task may take is a machine's own.
      return { checkpoint, spent: 0 }
    } catch (error) {
      this.#components.logger.debug({ error: errorText(error) }, 'a task starts again')
      return undefined
    }
  }

  /** Lets the requester fetch a checkpoint that is kept here, until the returned function is called. */
  offer(permit: Permit, lease: LeaseId, saved: SavedProgress, signal: AbortSignal): () => void {
    const { holdings, logger } = this.#components
    const { requester } = permit.manifest
    const isWanted = goesOnElsewhere(permit.manifest) && this.#components.knows(requester, 'checkpoints')
    if (!isWanted || saved.bytes > MAX_CHECKPOINT_BYTES) return () => {}
    holdings.outputs.add(requester, saved.checkpoint, permit.consent)
    this.#tell(permit, lease, saved, signal).catch((error: unknown) =>
      logger.debug({ lease, error: errorText(error) }, 'a checkpoint was not sent to the requester'),
    )
    return () => holdings.outputs.remove(requester, saved.checkpoint, permit.consent)
  }

  async #tell(permit: Permit, lease: LeaseId, saved: SavedProgress, signal: AbortSignal): Promise<void> {
    const { mesh, gated, bandwidth } = this.#components
    const { consent, campaign, manifest } = permit
    await bandwidth.take(consent, MESSAGE_BYTES, 'message', { signal })
    gated.check(permit)
    const body = { v: 1, campaign, lease, saved } satisfies ReturnType<typeof checkpointSchema.parse>
    await mesh.request(manifest.requester, PROTOCOLS.checkpoint, encode(body), { signal })
  }
}
