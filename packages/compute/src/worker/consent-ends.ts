import type { ConsentGate, EndedConsents } from '@askee/consent'
import type { Clock, LeaseId } from '@askee/core'
import type { ConsentDoor } from './consent-door.ts'
import type { ConsentStorage } from './consent-storage.ts'
import type { GatedWork } from './gated-work.ts'
import type { Holdings } from './holdings.ts'
import type { Leases } from './leases.ts'
import type { Modules } from './modules.ts'
import type { WorkerLease } from './state.ts'

export interface ConsentEndsComponents {
  readonly clock: Clock
  readonly gate: Pick<ConsentGate, 'hasEnded'>
  readonly consents: ConsentDoor
  readonly leases: Leases
  readonly holdings: Holdings
  readonly modules: Modules
  readonly gated: GatedWork
  readonly storage: ConsentStorage
}

/** Stops the work under a consent when that consent ends. */
export class ConsentEnds {
  readonly #components: ConsentEndsComponents

  constructor(components: ConsentEndsComponents) {
    this.#components = components
  }

  /** Called synchronously when the owner ends consents (CON-5). */
  ended({ tokens, code }: EndedConsents): void {
    const { clock, gate, leases, modules, gated, storage } = this.#components
    const own = leases.all().filter(({ consent }) => tokens.includes(consent))
    if (own.length > 0)
      leases.step({ type: 'consent-ended', now: clock.now(), leases: own.map(({ id }) => id), code })
    modules.clear()
    for (const token of tokens) gated.ended(token)
    storage.forget(tokens.filter((token) => gate.hasEnded(token)))
  }

  /** Ends the given leases whose consent has ended (CON-1), and returns each with its error code. */
  check(those: readonly WorkerLease[]): { lease: LeaseId; code: string }[] {
    const { clock, consents, leases, holdings } = this.#components
    const now = clock.now()
    const ended = consents.ended(those, (lease) => holdings.get(lease)?.signed)
    for (const { leases: own, code } of ended) leases.step({ type: 'consent-ended', now, leases: own, code })
    return ended.flatMap(({ leases: own, code }) => own.map((lease) => ({ lease, code })))
  }
}
