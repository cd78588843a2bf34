import { AskeeError, type Digest, type LeaseId, type NodeId } from '@askee/core'
import { allowsSingleNodeCheckpoints, baseManifestOf, requiresZkProof } from '../protocol/manifest.ts'
import type { CommittedResult, LeaseData } from './lease-data.ts'
import { ServedOutputIndex } from './served-outputs.ts'

/** The data of each lease that the state machine does not hold: its input, abort controller and unsettled result. */
export class LeaseDataStore {
  readonly #data = new Map<LeaseId, LeaseData>()
  /** The outputs that requesters may fetch. */
  readonly outputs = new ServedOutputIndex()

  get(lease: LeaseId): LeaseData | undefined {
    return this.#data.get(lease)
  }

  add(
    lease: LeaseId,
    about: Pick<LeaseData, 'signed' | 'consent' | 'task' | 'input' | 'bytes' | 'saved'>,
  ): void {
    const { manifest } = about.signed
    // Another node's checkpoint could make this node sign two results for one task, so it is used only where such
    // signatures are not evidence.
    const isAgreed = about.saved !== null && 'index' in about.saved
    const saved = (
      isAgreed
        ? !requiresZkProof(manifest)
        : allowsSingleNodeCheckpoints(baseManifestOf(about.signed).manifest)
    )
      ? about.saved
      : null
    this.#data.set(lease, {
      ...about,
      saved,
      abort: new AbortController(),
      suspension: null,
      ends: null,
      result: null,
    })
  }

  /** Stores a task's result. If the lease has ended meanwhile, releases the result and returns false. */
  complete(lease: LeaseId, data: LeaseData, result: CommittedResult): boolean {
    if (this.#data.get(lease) !== data) {
      result.release()
      return false
    }
    data.result = result
    data.bytes = null
    this.outputs.add(data.signed.manifest.requester, result.outputDigest, data.consent)
    return true
  }

  /** Aborts the lease's task, if it is running, then removes and returns its data. */
  forget(lease: LeaseId, reason: string): LeaseData | undefined {
    const data = this.#data.get(lease)
    if (data === undefined) return undefined
    const { signed, consent, result, abort } = data
    abort.abort(new AskeeError('compute/dropped', reason))
    if (result !== null) {
      this.outputs.remove(signed.manifest.requester, result.outputDigest, consent)
      result.release()
    }
    this.#data.delete(lease)
    return data
  }

  /** Whether this output belongs to one of the requester's tasks. Constant time. */
  isOutputFor(requester: NodeId, digest: Digest): boolean {
    return this.outputs.consentOf(requester, digest) !== undefined
  }

  /** Returns the consent under which this output is stored for the requester, if any. Constant time. */
  consentOf(requester: NodeId, digest: Digest): string | undefined {
    return this.outputs.consentOf(requester, digest)
  }

  /** Aborts all tasks and drops their data. */
  clear(reason: unknown): void {
    for (const { abort, result } of this.#data.values()) {
      abort.abort(reason)
      result?.release()
    }
    this.#data.clear()
    this.outputs.clear()
  }
}
