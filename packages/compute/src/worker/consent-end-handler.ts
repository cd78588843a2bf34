import type { ConsentGate, EndedTokensNotice } from '@askee/consent'
import type { Clock, LeaseId } from '@askee/core'
import type { ConsentCoverageChecker } from './consent-admission.ts'
import type { StorageQuotaManager } from './consent-storage.ts'
import type { ConsentCheckedOperations } from './gated-work.ts'
import type { LeaseDataStore } from './lease-data-store.ts'
import type { LeaseManager } from './lease-manager.ts'
import type { ModuleCache } from './module-cache.ts'
import type { WorkerLease } from './state.ts'

export interface ConsentEndHandlerComponents {
  readonly clock: Clock
  readonly gate: Pick<ConsentGate, 'hasEnded'>
  readonly consents: ConsentCoverageChecker
  readonly leases: LeaseManager
  readonly leaseData: LeaseDataStore
  readonly modules: ModuleCache
  readonly gated: ConsentCheckedOperations
  readonly storage: StorageQuotaManager
}

/** Stops the work under a consent when that consent ends. */
export class ConsentEndHandler {
  readonly #components: ConsentEndHandlerComponents

  constructor(components: ConsentEndHandlerComponents) {
    this.#components = components
  }

  /** Called synchronously when the owner ends consents (CON-5). */
  ended({ tokens, code }: EndedTokensNotice): void {
    const { clock, gate, leases, modules, gated, storage } = this.#components
    const own = leases.all().filter(({ consent }) => tokens.includes(consent))
    if (own.length > 0)
      leases.step({ type: 'consent-ended', now: clock.now(), leases: own.map(({ id }) => id), code })
    modules.clear()
    for (const token of tokens) gated.ended(token)
    storage.forget(tokens.filter((token) => gate.hasEnded(token)))
  }

  /**
   * Checks the consent of each given lease, and ends the lease if its consent has ended (CON-1). Returns the ended leases with
   * their error codes.
   */
  check(those: readonly WorkerLease[]): { lease: LeaseId; code: string }[] {
    const { clock, consents, leases, leaseData } = this.#components
    const now = clock.now()
    const ended = consents.ended(those, (lease) => leaseData.get(lease)?.signed)
    for (const { leases: own, code } of ended) leases.step({ type: 'consent-ended', now, leases: own, code })
    return ended.flatMap(({ leases: own, code }) => own.map((lease) => ({ lease, code })))
  }
}
