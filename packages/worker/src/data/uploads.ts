import { AskeeError, type BlockProgress, type Digest, type NodeId } from '@askee/core'
import { KIB } from '@askee/core/units'
import type { AllowedWorkLevel } from '../api.ts'
import type { WorkerContext } from '../context.ts'
import { MAX_SERVING_WAIT } from '../timing.ts'
import type { ImageSwarm } from './image-swarm.ts'
import type { ServedOutput } from './lease-data.ts'

/** A result or a checkpoint up to this size is sent even while no work is allowed. It takes two seconds on DSL. */
const MAX_SMALL_UPLOAD_BYTES = 256 * KIB

type Upload = Omit<ServedOutput, 'kind'> & { readonly kind: ServedOutput['kind'] | ImageSwarm['kind'] }

/** Whether an upload of this size must wait at this level of allowed work. */
export function isUploadHeld(work: AllowedWorkLevel, bytes: number): boolean {
  return (work === 'frozen' || work === 'nothing') && bytes > MAX_SMALL_UPLOAD_BYTES
}

/** Decides which blocks peers may fetch from a worker, and when. */
export class UploadPolicy {
  readonly #context: WorkerContext
  readonly #swarms: readonly ImageSwarm[]
  readonly #allowedWork: () => AllowedWorkLevel

  /** @param allowedWork returns the governor's level, which still applies while a stopping worker hands its tasks over */
  constructor(context: WorkerContext, swarms: readonly ImageSwarm[], allowedWork: () => AllowedWorkLevel) {
    this.#context = context
    this.#swarms = swarms
    this.#allowedWork = allowedWork
  }

  mayFetch(peer: NodeId, digest: Digest): boolean {
    return this.#find(peer, digest) !== undefined
  }

  /** Implements `Worker.paceServing`. */
  async pace(peer: NodeId, digest: Digest, bytes: number, signal?: AbortSignal): Promise<void> {
    const { bandwidth } = this.#context
    const upload = this.#find(peer, digest)
    if (upload === undefined) return
    const limit = { within: MAX_SERVING_WAIT, signal }
    if (upload.totalBytes <= MAX_SMALL_UPLOAD_BYTES)
      return bandwidth.take(upload.consent, bytes, 'block', limit)
    const isHeld = (): boolean => isUploadHeld(this.#allowedWork(), upload.totalBytes)
    if (!isHeld()) await bandwidth.takePiece(upload.consent, bytes, limit)
    if (isHeld()) throw new AskeeError('mesh/paused', 'large transfers wait while no work is allowed')
  }

  /** Implements `Worker.onServing`. */
  record(peer: NodeId, digest: Digest, progress: BlockProgress): void {
    const upload = this.#find(peer, digest)
    if (upload === undefined) return
    const { campaign, kind, id, totalBytes } = upload
    const update =
      kind === 'checkpoint' ? { added: progress.added, limit: progress.limit, totalBytes } : progress
    this.#context.transfers.update({ campaign, peer, direction: 'upload', kind }, id, update)
  }

  #find(peer: NodeId, digest: Digest): Upload | undefined {
    const output = this.#context.leaseData.outputs.get(peer, digest)
    if (output !== undefined) return output
    for (const swarm of this.#swarms) {
      const permit = swarm.permitFor(peer, digest)
      if (permit !== undefined)
        return { ...permit, kind: swarm.kind, id: digest, totalBytes: Number.POSITIVE_INFINITY }
    }
    return undefined
  }
}
