import { AskeeError, type Digest, type LeaseId, type NodeId } from '@askee/core'
import { baseOf, goesOnElsewhere, isProven } from '../protocol/manifest.ts'
import type { CommittedResult, Materials } from './materials.ts'
import { ShownOutputs } from './shown-outputs.ts'

/** What is kept for each lease beside what the machine knows of it: inputs, what runs, results until they are settled. */
export class Holdings {
  readonly #materials = new Map<LeaseId, Materials>()
  /** What requesters may fetch here. */
  readonly outputs = new ShownOutputs()

  get(lease: LeaseId): Materials | undefined {
    return this.#materials.get(lease)
  }

  add(
    lease: LeaseId,
    about: Pick<Materials, 'signed' | 'consent' | 'task' | 'input' | 'bytes' | 'saved'>,
  ): void {
    const { manifest } = about.signed
    // A foreign checkpoint could make this node sign two results of one task, so it is taken only where they prove nothing.
    const isAgreed = about.saved !== null && 'index' in about.saved
    const saved = (isAgreed ? !isProven(manifest) : goesOnElsewhere(baseOf(about.signed).manifest))
      ? about.saved
      : null
    this.#materials.set(lease, {
      ...about,
      saved,
      abort: new AbortController(),
      suspension: null,
      ends: null,
      result: null,
    })
  }

  /** The task ended. Whether the lease still stands; the result of one that does not is released. */
  complete(lease: LeaseId, materials: Materials, result: CommittedResult): boolean {
    if (this.#materials.get(lease) !== materials) {
      result.release()
      return false
    }
    materials.result = result
    materials.bytes = null
    this.outputs.add(materials.signed.manifest.requester, result.outputDigest, materials.consent)
    return true
  }

  /** Stops what runs for the lease, if anything, and drops its data; what was kept, if anything. */
  forget(lease: LeaseId, reason: string): Materials | undefined {
    const materials = this.#materials.get(lease)
    if (materials === undefined) return undefined
    const { signed, consent, result, abort } = materials
    abort.abort(new AskeeError('compute/dropped', reason))
    if (result !== null) {
      this.outputs.remove(signed.manifest.requester, result.outputDigest, consent)
      result.release()
    }
    this.#materials.delete(lease)
    return materials
  }

  /** Whether `requester` asked for the work whose output this is. Constant time. */
  isOutputFor(requester: NodeId, digest: Digest): boolean {
    return this.outputs.consentOf(requester, digest) !== undefined
  }

  /** The consent under which that output is held, if it is. Constant time. */
  consentOf(requester: NodeId, digest: Digest): string | undefined {
    return this.outputs.consentOf(requester, digest)
  }

  /** Stops everything and forgets it. */
  clear(reason: unknown): void {
    for (const { abort, result } of this.#materials.values()) {
      abort.abort(reason)
      result?.release()
    }
    this.#materials.clear()
    this.outputs.clear()
  }
}
