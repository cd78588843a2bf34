import { requiresZkProof, type SignedManifest } from '@askee/compute-protocol/manifest'
import type { ChunkedCheckpoint } from '@askee/compute-protocol/messages'
import {
  type CampaignId,
  type Digest,
  type Fuel,
  getOrInsert,
  type LeaseId,
  type Milliseconds,
  type NodeId,
} from '@askee/core'
import type { TrapCode } from '@askee/wasm'
import type { Permit } from '../execution/consent-guard.ts'

/** The permit for operations on a lease's behalf. */
export function permitOf({ signed, consent }: Pick<LeaseData, 'signed' | 'consent'>): Permit {
  return { consent, campaign: signed.id, manifest: signed.manifest }
}

/** A lease's data that is kept outside the worker's state machine, such as its input and result. */
export interface LeaseData {
  readonly signed: SignedManifest
  /** The consent token that the lease was assigned under. */
  readonly consent: string
  readonly input: Digest
  /** The input's bytes if they were sent inline with the assignment. Null otherwise, and once there is a result. */
  bytes: Uint8Array | null
  readonly task: number
  /** The checkpoint to resume from, made by other nodes and named in the assignment; null if there is none. */
  readonly saved: ChunkedCheckpoint | null
  result: CommittedResult | null
  /** Whether the finished task's CPU time has been reported, or need not be. */
  isReported?: boolean
}

/** A result that is committed to and not yet settled. */
export interface CommittedResult {
  /** The output's bytes, or null if the output is in the block store. */
  readonly output: Uint8Array | null
  readonly outputBytes: number
  readonly outputDigest: Digest
  readonly trap: TrapCode | null
  readonly fuel: Fuel
  /** The commitment's 32-byte nonce. */
  readonly nonce: Uint8Array
  readonly commitment: Digest
  /** Whether the task resumed from an agreed checkpoint of other nodes. */
  readonly isResumed: boolean
  /** The task's CPU time, including that of a checkpoint that it resumed from. */
  readonly cpuTime: Milliseconds
  /** Unpins the output in the block store. */
  readonly release: () => void
}

/** A result or a checkpoint that its requester may fetch. */
export interface ServedOutput {
  readonly kind: 'result' | 'checkpoint'
  /** The digest of the result, or of the checkpoint's index. */
  readonly id: Digest
  readonly campaign: CampaignId
  readonly consent: string
  /** The size of all its blocks together. */
  readonly totalBytes: number
}

/** An index of the blocks that each requester may fetch. */
class ServedOutputIndex {
  readonly #outputs = new Map<string, ServedOutput[]>()

  add(requester: NodeId, block: Digest, output: ServedOutput): void {
    getOrInsert(this.#outputs, `${requester}/${block}`, () => []).push(output)
  }

  /** Removes one reference to the block. */
  remove(requester: NodeId, block: Digest, { id, campaign, consent }: ServedOutput): void {
    const key = `${requester}/${block}`
    const outputs = this.#outputs.get(key) ?? []
    const at = outputs.findIndex(
      (one) => one.id === id && one.campaign === campaign && one.consent === consent,
    )
    if (at >= 0) outputs.splice(at, 1)
    if (outputs.length === 0) this.#outputs.delete(key)
  }

  /** One of the requester's outputs that contain the block. O(1). */
  get(requester: NodeId, block: Digest): ServedOutput | undefined {
    return this.#outputs.get(`${requester}/${block}`)?.[0]
  }

  clear(): void {
    this.#outputs.clear()
  }
}

function toServedOutput({ signed, consent }: LeaseData, result: CommittedResult): ServedOutput {
  return {
    kind: 'result',
    id: result.outputDigest,
    campaign: signed.id,
    consent,
    totalBytes: result.outputBytes,
  }
}

export class LeaseDataStore {
  readonly #data = new Map<LeaseId, LeaseData>()
  readonly outputs = new ServedOutputIndex()

  get(lease: LeaseId): LeaseData | undefined {
    return this.#data.get(lease)
  }

  add(lease: LeaseId, data: Omit<LeaseData, 'result'>, result: CommittedResult | null = null): void {
    // Another node's checkpoint could make this node sign two results for one task, so it is used only where such
    // signatures are not evidence.
    const mayResume = !requiresZkProof(data.signed.manifest)
    const added = { ...data, result: null, saved: mayResume ? data.saved : null }
    this.#data.set(lease, added)
    if (result !== null) this.complete(added, result)
  }

  complete(data: LeaseData, result: CommittedResult): void {
    data.result = result
    data.bytes = null
    this.outputs.add(data.signed.manifest.requester, result.outputDigest, toServedOutput(data, result))
  }

  /** Removes and returns a lease's data, and releases its result. */
  forget(lease: LeaseId): LeaseData | undefined {
    const data = this.#data.get(lease)
    this.#data.delete(lease)
    if (data?.result) {
      this.outputs.remove(
        data.signed.manifest.requester,
        data.result.outputDigest,
        toServedOutput(data, data.result),
      )
      data.result.release()
    }
    return data
  }

  clear(): void {
    for (const { result } of this.#data.values()) result?.release()
    this.#data.clear()
    this.outputs.clear()
  }
}
