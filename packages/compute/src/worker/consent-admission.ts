import type { ConsentGate } from '@askee/consent'
import { errorCode, type LeaseId, type NodeId } from '@askee/core'
import type { Manifest, SignedManifest } from '../protocol/manifest.ts'
import { sharedImageOf } from '../protocol/shared-image.ts'
import { reservedOutputBytes } from '../protocol/task-limits.ts'
import type { ConsentBandwidthLimiter } from './consent-bandwidth.ts'
import type { StorageQuotaManager } from './consent-storage.ts'
import { toWorkRequest } from './gated-work.ts'
import type { WorkerLease } from './state.ts'

/** The leases of a consent that has ended, and the error code that says why the consent ended. */
export interface EndedConsent {
  readonly leases: readonly LeaseId[]
  readonly code: string
}

/** The enforcers of each consent's disk and bandwidth limits. */
export interface ConsentLimiters {
  readonly storage: StorageQuotaManager
  readonly bandwidth: ConsentBandwidthLimiter
}

/** Decides whether the owner's consents allow making an offer or accepting a lease (CON-1). */
export class ConsentCoverageChecker {
  readonly #consents: ConsentGate
  readonly #reputation: (requester: NodeId) => number
  readonly #limits: ConsentLimiters

  constructor(consents: ConsentGate, reputation: (requester: NodeId) => number, limits: ConsentLimiters) {
    this.#consents = consents
    this.#reputation = reputation
    this.#limits = limits
  }

  /** A live consent that covers the campaign and has disk space for one task, or undefined. */
  covering(manifest: Manifest): ReturnType<ConsentGate['covering']> {
    const covering = this.#consents.covering(toWorkRequest(manifest, this.#reputation))
    if (covering === undefined) return undefined
    const { bandwidth, storage } = this.#limits
    const { id } = covering.claims
    if (!bandwidth.isOpen(id)) return undefined
    // The module must be stored too, however small it is.
    return storage.room(id) < storage.minimumBytes(reservedOutputBytes(manifest)) ? undefined : covering
  }

  /** The error code with which the consent refuses the campaign, or null if it allows it. */
  refusal(manifest: Manifest, consent: string): string | null {
    try {
      this.#consents.check(consent, toWorkRequest(manifest, this.#reputation))
      const { bandwidth, storage } = this.#limits
      if (!bandwidth.isOpen(consent)) return 'consent/bandwidth'
      // The consent may have been narrowed since the offer.
      const fits = storage.couldHold(consent, reservedOutputBytes(manifest), sharedImageOf(manifest)?.bytes)
      return fits ? null : 'consent/storage-never'
    } catch (error) {
      return errorCode(error) ?? 'consent/internal'
    }
  }

  /** Finds the leases whose consent has ended, with one check per campaign and consent. */
  ended(
    leases: readonly WorkerLease[],
    manifestOf: (lease: LeaseId) => SignedManifest | undefined,
  ): EndedConsent[] {
    const ended: EndedConsent[] = []
    const byQuestion = Map.groupBy(leases, ({ campaign, consent }) => `${campaign}/${consent}`)
    for (const own of byQuestion.values()) {
      const first = own[0] as WorkerLease
      const signed = manifestOf(first.id)
      const code = signed === undefined ? null : this.refusal(signed.manifest, first.consent)
      if (code !== null) ended.push({ leases: own.map(({ id }) => id), code })
    }
    return ended
  }
}
