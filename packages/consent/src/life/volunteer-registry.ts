import type { Clock, NodeId } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { ConsentLimits, CoveringConsent, EndedTokensNotice, WorkRequest } from '../gate.ts'
import type { ConsentChoices } from '../intersect.ts'
import type { ConsentPermissions, ConsentTerms } from '../terms.ts'
import { ConsentIndex, isLive, toConsentEntry } from './consents.ts'
import { LocalConsentGate } from './consents-gate.ts'
import { EffectRunner, toOwnRevocation } from './effect-runner.ts'
import { ConsentGranter } from './granter.ts'
import { type ConsentHistory, openConsentHistory } from './history.ts'
import { ListenerSet } from './listeners.ts'
import { RevocationEpoch } from './own-epoch.ts'
import { createConsentTables } from './records.ts'
import type {
  ConsentEntry,
  ConsentRegistry,
  ConsentRegistryComponents,
  ConsentRegistryInit,
  ConsentReview,
  OwnRevocation,
} from './registry.ts'
import { ConsentRevoker } from './revoker.ts'
import { StatusSigner } from './status-signer.ts'
import type { CpuLimitEnforcement, DomainConfirmation } from './text.ts'
import { ConsentUsageCounter } from './use-counter.ts'

/** Implements `ConsentRegistry` by delegating to the classes that grant, end and check consents. */
class VolunteerRegistry implements ConsentRegistry {
  readonly history: ConsentHistory
  readonly statusUri: string
  readonly #clock: Clock
  readonly #consents: ConsentIndex
  readonly #status: StatusSigner
  readonly #uses: ConsentUsageCounter
  readonly #gate: LocalConsentGate
  readonly #ends: ListenerSet<EndedTokensNotice>
  readonly #revocationListeners: ListenerSet<OwnRevocation>
  readonly #granting: ConsentGranter
  readonly #ending: ConsentRevoker

  constructor(components: ConsentRegistryComponents, { subject }: ConsentRegistryInit) {
    const { database, volunteer, logger, clock } = components
    this.#clock = clock
    this.statusUri = `askee://${subject}/consent-status`
    this.history = openConsentHistory(components)
    const records = createConsentTables(database)
    this.#consents = ConsentIndex.load(records, this.history, { issuer: volunteer.id, subject }, logger)
    this.#gate = new LocalConsentGate(this.#consents, clock)
    this.#ends = new ListenerSet(logger)
    this.#revocationListeners = new ListenerSet(logger)
    this.#status = new StatusSigner(components, this.statusUri)
    this.#uses = new ConsentUsageCounter(({ consent, campaign, purpose, tasks }) =>
      this.history.write('used', consent, 'done', { campaign, purpose, tasks }),
    )
    const shared = {
      ...components,
      subject,
      statusUri: this.statusUri,
      records,
      history: this.history,
      consents: this.#consents,
      status: this.#status,
      uses: this.#uses,
      ends: this.#ends,
      revocationListeners: this.#revocationListeners,
      epoch: new RevocationEpoch(components, records),
    }
    const runner = new EffectRunner(shared)
    this.#granting = new ConsentGranter({ ...shared, runner })
    this.#ending = new ConsentRevoker({ ...shared, runner })
  }

  invite(text: string): ConsentEntry {
    return this.#granting.invite(text)
  }

  propose(requester: NodeId, terms: ConsentTerms): ConsentEntry {
    return this.#granting.propose(requester, terms)
  }

  review(
    id: string,
    choices: ConsentChoices,
    containment: 'contained' | 'process',
    processor: CpuLimitEnforcement = 'not-held',
    domain: DomainConfirmation = 'unconfirmed',
  ): ConsentReview {
    return this.#granting.review(id, choices, containment, processor, domain)
  }

  grant(id: string, shown: string): ConsentEntry {
    return this.#granting.grant(id, shown)
  }

  refuse(id: string, reason: string): ConsentEntry {
    return this.#granting.refuse(id, reason)
  }

  renew(id: string, choices: ConsentChoices = {}): ConsentEntry {
    return this.#granting.renew(id, choices)
  }

  suspend(id: string, reason: string): ConsentEntry {
    return this.#ending.suspend(id, reason)
  }

  resume(id: string): ConsentEntry {
    return this.#ending.resume(id)
  }

  revoke(id: string, reason: string): ConsentEntry {
    return this.#ending.revoke(id, reason)
  }

  revokeAll(reason: string): readonly ConsentEntry[] {
    return this.#ending.revokeAll(reason)
  }

  putBack(reason: string): readonly ConsentEntry[] {
    return this.suspendAfterRestore(reason)
  }

  suspendAfterRestore(reason: string): readonly ConsentEntry[] {
    return this.#ending.suspendAfterRestore(reason)
  }

  learn(certificate: string): void {
    this.#ending.learn(certificate)
  }

  settle(id: string): void {
    this.#ending.settle(id)
  }

  sweep(): void {
    this.#ending.sweep()
  }

  list(): readonly ConsentEntry[] {
    return this.#consents.all().map((consent) => toConsentEntry(consent, this.#clock.now()))
  }

  hasLiveConsent(requester: NodeId): boolean {
    return this.#consents.ofRequester(requester).some((consent) => isLive(consent, this.#clock.now()))
  }

  show(id: string): ConsentEntry {
    return toConsentEntry(this.#consents.find(id), this.#clock.now())
  }

  covering(question: WorkRequest): CoveringConsent | undefined {
    return this.#gate.covering(question)
  }

  check(consentId: string, question: WorkRequest): ConsentPermissions {
    return this.#gate.check(consentId, question)
  }

  hasEnded(consentId: string): boolean {
    return this.#gate.hasEnded(consentId)
  }

  limitsOf(consentId: string): ConsentLimits | undefined {
    return this.#gate.limitsOf(consentId)
  }

  used(consentId: string, use: { readonly campaign: string; readonly purpose: string }): void {
    const consent = this.#consents.ofToken(consentId)
    if (consent !== undefined) this.#uses.add(consent.id, use)
  }

  onEnded(listener: (ended: EndedTokensNotice) => void): () => void {
    return this.#ends.add(listener)
  }

  onRevoked(listener: (revocation: OwnRevocation) => void): () => void {
    return this.#revocationListeners.add(listener)
  }

  revocations(): readonly OwnRevocation[] {
    const own = this.#consents.all().flatMap((consent) => {
      const { state } = consent
      if (state.phase !== 'revoked' || this.#clock.now() >= state.given.expires) return []
      const revocation = toOwnRevocation(consent)
      return revocation === null ? [] : [revocation]
    })
    const all = this.#ending.revokedAll()
    return all === null ? own : [...own, all]
  }

  statusList(key?: Identity): string {
    return this.#status.signed(this.#consents.all(), key)
  }
}

/** Opens the consent registry. Stored tokens are not trusted: each is verified when it is loaded from the database. */
export function createConsentRegistry(
  components: ConsentRegistryComponents,
  init: ConsentRegistryInit,
): ConsentRegistry {
  return new VolunteerRegistry(components, init)
}
