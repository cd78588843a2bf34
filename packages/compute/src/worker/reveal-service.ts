import { AskeeError, type CampaignId, type Clock, digestOf, type LeaseId, type NodeId } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { RevealResponseMessage } from '../protocol/messages.ts'
import type { ConsentEndHandler } from './consent-end-handler.ts'
import type { EndedLeaseTracker } from './ended-leases.ts'
import type { ConsentCheckedOperations } from './gated-work.ts'
import type { LeaseDataStore } from './lease-data-store.ts'
import type { LeaseManager } from './lease-manager.ts'
import { buildRevealResponse } from './reveal.ts'

export interface RevealServiceComponents {
  readonly clock: Clock
  readonly identity: Identity
  readonly gated: ConsentCheckedOperations
  readonly leases: LeaseManager
  readonly leaseData: LeaseDataStore
  readonly endedLeases: EndedLeaseTracker
  readonly consentEndHandler: ConsentEndHandler
}

/** Reveals committed results to their requesters, as long as the consent is live. */
export class RevealService {
  readonly #components: RevealServiceComponents

  constructor(components: RevealServiceComponents) {
    this.#components = components
  }

  async reveal(
    from: NodeId,
    campaign: CampaignId,
    asked: readonly LeaseId[],
  ): Promise<RevealResponseMessage> {
    const { clock, leases, leaseData } = this.#components
    const now = clock.now()
    const refused = this.#endedOf(from, asked)
    const ended = new Set(refused.map(({ lease }) => lease))
    const left = asked.filter((id) => !ended.has(id))
    const effects = leases.step({ type: 'reveal-asked', now, from, campaign, leases: left })
    const effect = effects.find((candidate) => candidate.type === 'reveal')
    const held = (effect?.leases ?? []).flatMap((id) => {
      const lease = leases.get(id)
      const data = leaseData.get(id)
      const result = data?.result
      return lease && data && result ? [{ lease, data, result }] : []
    })
    const answer = await buildRevealResponse(this.#components, campaign, held, effect?.unknown ?? [], refused)
    if (answer.document !== null) {
      const revealed = answer.reveals.map(({ lease }) => lease)
      leases.step({ type: 'shown', now, leases: revealed, document: digestOf(answer.document) })
    }
    return answer
  }

  /** Throws an AskeeError with the reason if any of these leases may no longer be revealed. */
  assertRevealable(from: NodeId, asked: readonly LeaseId[]): void {
    const [ended] = this.#endedOf(from, asked)
    if (ended !== undefined) throw new AskeeError(ended.code, 'the consent ended before the answer')
  }

  /** The leases whose consent has ended, including those that were already dropped for that reason. */
  #endedOf(from: NodeId, asked: readonly LeaseId[]): { lease: LeaseId; code: string }[] {
    const { leases, endedLeases, consentEndHandler } = this.#components
    const before = endedLeases.among(asked, from)
    return [...before, ...consentEndHandler.check(leases.of(from, asked))]
  }
}
