import { AskeeError, type CampaignId, type Clock, digestOf, type LeaseId, type NodeId } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { RevealAnswer } from '../protocol/messages.ts'
import type { ConsentEnds } from './consent-ends.ts'
import type { EndedLeases } from './ended-leases.ts'
import type { GatedWork } from './gated-work.ts'
import type { Holdings } from './holdings.ts'
import type { Leases } from './leases.ts'
import { revealOf } from './reveal.ts'

export interface RevealingComponents {
  readonly clock: Clock
  readonly identity: Identity
  readonly gated: GatedWork
  readonly leases: Leases
  readonly holdings: Holdings
  readonly endedLeases: EndedLeases
  readonly consentEnds: ConsentEnds
}

/** Reveals committed results to their requesters, as long as the consent is live. */
export class Revealing {
  readonly #components: RevealingComponents

  constructor(components: RevealingComponents) {
    this.#components = components
  }

  async reveal(from: NodeId, campaign: CampaignId, asked: readonly LeaseId[]): Promise<RevealAnswer> {
    const { clock, leases, holdings } = this.#components
    const now = clock.now()
    const refused = this.#endedOf(from, asked)
    const ended = new Set(refused.map(({ lease }) => lease))
    const left = asked.filter((id) => !ended.has(id))
    const effects = leases.step({ type: 'reveal-asked', now, from, campaign, leases: left })
    const effect = effects.find((candidate) => candidate.type === 'reveal')
    const held = (effect?.leases ?? []).flatMap((id) => {
      const lease = leases.get(id)
      const materials = holdings.get(id)
      const result = materials?.result
      return lease && materials && result ? [{ lease, materials, result }] : []
    })
    const answer = await revealOf(this.#components, campaign, held, effect?.unknown ?? [], refused)
    if (answer.document !== null) {
      const shown = answer.reveals.map(({ lease }) => lease)
      leases.step({ type: 'shown', now, leases: shown, document: digestOf(answer.document) })
    }
    return answer
  }

  /** @throws AskeeError with the reason if one of the leases may no longer be revealed */
  assertShown(from: NodeId, asked: readonly LeaseId[]): void {
    const [ended] = this.#endedOf(from, asked)
    if (ended !== undefined) throw new AskeeError(ended.code, 'the consent ended before the answer')
  }

  /** The leases whose consent has ended, including those that were already dropped for that reason. */
  #endedOf(from: NodeId, asked: readonly LeaseId[]): { lease: LeaseId; code: string }[] {
    const { leases, endedLeases, consentEnds } = this.#components
    const before = endedLeases.among(asked, from)
    return [...before, ...consentEnds.check(leases.of(from, asked))]
  }
}
