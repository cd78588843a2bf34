import { type Clock, errorText, type Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import { consentError } from '../errors.ts'
import { readUnverifiedIssuer, verifyCertificate } from '../revocation/certificate.ts'
import { MAX_CONSENT_LIFETIME_MS } from '../terms.ts'
import { type Consent, type ConsentIndex, getTokenIds, toConsentEntry } from './consents.ts'
import type { EffectRunner } from './effect-runner.ts'
import type { ConsentHistory } from './history.ts'
import type { ListenerSet } from './listeners.ts'
import { isGrantedOrSuspended, transitionConsent } from './machine.ts'
import type { RevocationEpoch } from './own-epoch.ts'
import type { ConsentTables } from './records.ts'
import type { ConsentEntry, OwnRevocation } from './registry.ts'
import type { ConsentUsageCounter } from './use-counter.ts'

export interface ConsentRevokerComponents {
  readonly clock: Clock
  readonly volunteer: Pick<Identity, 'id'>
  readonly records: ConsentTables
  readonly history: ConsentHistory
  readonly consents: ConsentIndex
  readonly epoch: RevocationEpoch
  readonly uses: ConsentUsageCounter
  readonly revocationListeners: ListenerSet<OwnRevocation>
  readonly runner: EffectRunner
}

/** Suspends, revokes and expires consents. */
export class ConsentRevoker {
  readonly #components: ConsentRevokerComponents
  /** Consents suspended by a `suspendAfterRestore` call that has not succeeded yet. */
  readonly #restored = new Set<Consent>()

  constructor(components: ConsentRevokerComponents) {
    this.#components = components
  }

  suspend(id: string, reason: string): ConsentEntry {
    const { consents, clock, runner } = this.#components
    return runner.act(consents.find(id), { type: 'Suspend', now: clock.now() }, { content: { reason } })
  }

  resume(id: string): ConsentEntry {
    const { consents, clock, runner } = this.#components
    const consent = consents.find(id)
    runner.settle(consent)
    return runner.act(consent, { type: 'Resume', now: clock.now() })
  }

  revoke(id: string, reason: string): ConsentEntry {
    const { consents, clock, runner } = this.#components
    const consent = consents.find(id)
    // Retry an unwritten revocation. Any other pending write is superseded, and must not block the revocation.
    if (consent.state.phase === 'revoked' && runner.settle(consent))
      return toConsentEntry(consent, clock.now())
    return runner.act(consent, { type: 'Revoke', now: clock.now() }, { content: { reason } })
  }

  revokeAll(reason: string): readonly ConsentEntry[] {
    const { consents, clock, runner, epoch, history, revocationListeners } = this.#components
    const now = clock.now()
    const given = consents.all().filter(({ state }) => isGrantedOrSuspended(state))
    // Revoke and publish everything even if the disk fails. Running work is stopped first.
    attemptAll([
      ...given.map((consent) => () => runner.act(consent, { type: 'Revoke', now }, { content: { reason } })),
      // Evaluated late, so that a superseded write does not overwrite a revocation.
      () => attemptAll(runner.unwritten()),
      () => {
        const to = epoch.raise((raised) => history.write('revoked', 'all', 'done', { reason, epoch: raised }))
        revocationListeners.emit(everything(to.certificate, now + MAX_CONSENT_LIFETIME_MS))
      },
      () => this.#settleEpoch(),
    ])
    return given.map((consent) => toConsentEntry(consent, clock.now()))
  }

  /** Suspends all live consents after a restore. Returns them, including those suspended by an earlier, failed call. */
  suspendAfterRestore(reason: string): readonly ConsentEntry[] {
    const { consents, clock, runner, epoch, records } = this.#components
    // First expire consents, which a corrected clock could otherwise reopen, and retry pending writes.
    this.sweep()
    const open = consents.all().filter(({ state }) => state.phase === 'granted' || state.phase === 'renewed')
    for (const consent of open) this.#restored.add(consent)
    // No common transaction: a rollback would undo the suspensions on disk but not in memory.
    attemptAll(
      open.map((consent) => () => {
        runner.act(consent, { type: 'Suspend', now: clock.now() }, { content: { reason } })
      }),
    )
    try {
      epoch.jump(() => records.saveRestored())
    } catch (cause) {
      const text = `every consent is suspended, but the restore could not be recorded (${errorText(cause)}). Free some space and try again`
      throw consentError('consent/not-written', text, {}, cause)
    }
    const suspended = [...this.#restored].filter(({ state }) => state.phase === 'suspended')
    this.#restored.clear()
    return suspended.map((consent) => toConsentEntry(consent, clock.now()))
  }

  /** Applies a revocation that the owner made earlier, but that was lost when this database was restored from a backup. */
  learn(text: string): void {
    const { consents, clock, runner, epoch, history, volunteer } = this.#components
    if (readUnverifiedIssuer(text) !== volunteer.id) return
    const { minEpoch, consents: revoked, until } = verifyCertificate(text)
    const now = clock.now()
    if (now >= until) return
    const isMeant = (consent: Consent): boolean =>
      minEpoch === null
        ? getTokenIds(consent.state).some((token) => revoked?.includes(token))
        : consent.held !== null && consent.held.claims.epoch < minEpoch
    const content = { reason: 'the mesh knows that it was revoked' }
    attemptAll([
      ...consents
        .all()
        .filter((consent) => isGrantedOrSuspended(consent.state) && isMeant(consent))
        .map((consent) => () => runner.act(consent, { type: 'Revoke', now }, { content })),
      () => {
        if (minEpoch === null) return
        epoch.learn(minEpoch, text, (raised) =>
          history.write('revoked', 'all', 'done', { ...content, epoch: raised }),
        )
      },
      () => this.#settleEpoch(),
    ])
  }

  /** Returns the latest revocation made by `revokeAll`. Null if there is none, or if every token that it covers has expired. */
  revokedAll(): OwnRevocation | null {
    const { epoch, clock } = this.#components
    if (epoch.told === null) return null
    const { until } = verifyCertificate(epoch.told)
    return clock.now() >= until ? null : everything(epoch.told, until)
  }

  settle(id: string): void {
    const { consents, runner } = this.#components
    runner.settle(consents.find(id))
  }

  sweep(): void {
    const { consents, clock, runner, uses, history } = this.#components
    const now = clock.now()
    const ending = consents
      .all()
      .filter(({ state }) => transitionConsent(state, { type: 'Expire', now }).effects.length > 0)
    attemptAll([
      ...runner.unwritten(),
      ...ending.map((consent) => () => runner.act(consent, { type: 'Expire', now })),
      () => this.#settleEpoch(),
      () => uses.flush(),
      // Retry entries that the audit log did not accept.
      () => void history.settled(),
    ])
  }

  #settleEpoch(): void {
    try {
      this.#components.epoch.settle()
    } catch (cause) {
      const text = `every consent is revoked, but this could not be saved (${errorText(cause)}). Free some space before you stop the agent. It retries every second`
      throw consentError('consent/not-written', text, {}, cause)
    }
  }
}

function everything(certificate: string, until: Timestamp): OwnRevocation {
  return { requester: null, tokens: [], certificate, until }
}

/** Runs every callback, even if some throw. @throws the first error */
function attemptAll(attempts: readonly (() => unknown)[]): void {
  const errors: unknown[] = []
  for (const attempt of attempts) {
    try {
      attempt()
    } catch (error) {
      errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}
