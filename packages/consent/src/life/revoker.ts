import { confirmedTime, errorText, type Timestamp } from '@askee/core'
import { consentError } from '../errors.ts'
import { readUnverifiedIssuer, verifyCertificate } from '../revocation/certificate.ts'
import { MAX_CONSENT_LIFETIME_MS } from '../terms.ts'
import { type Consent, getTokenIds, toConsentEntry } from './consents.ts'
import { type EffectRunner, type RegistryContext, toOwnRevocation } from './effect-runner.ts'
import { isGrantedOrSuspended, transitionConsent } from './machine.ts'
import type { ConsentRegistry, OwnRevocation } from './registry.ts'

type Suspending = 'suspend' | 'resume' | 'suspendAfterRestore'
type Revoking = 'revoke' | 'revokeAll' | 'learn' | 'revocations'
type Revoker = Pick<ConsentRegistry, Suspending | Revoking | 'settle' | 'sweep'>

/** Creates the part of the registry that suspends, revokes and expires consents. */
export function createRevoker(context: RegistryContext, { act, retries }: EffectRunner): Revoker {
  const { clock, volunteer, records, history, consents, epoch, uses, revocationListeners } = context
  /** Consents suspended by a `suspendAfterRestore` call that has not succeeded yet. */
  const restored = new Set<Consent>()
  const granted = (): Consent[] => consents.all().filter(({ state }) => isGrantedOrSuspended(state))
  const recordEpoch = (reason: string) => (raised: number) =>
    history.write('revoked', 'all', 'done', { reason, epoch: raised })

  function settleEpoch(): void {
    try {
      epoch.settle()
    } catch (cause) {
      const text = `every consent is revoked, but this could not be saved (${errorText(cause)}). Free some space before you stop the agent. It retries every second`
      throw consentError('consent/not-written', text, {}, cause)
    }
  }

  function sweep(): void {
    const confirmed = confirmedTime(clock)
    // Each token has its own time, so that setting the clock back neither extends it nor shortens a later one.
    const times = clock.guard?.track(
      granted().map(
        ({ state, newest }) => [getTokenIds(state)[0] ?? '', newest?.claims.notBefore ?? 0] as const,
      ),
    )
    const expiries = consents.all().flatMap((consent) => {
      const now = Math.floor(times?.get(getTokenIds(consent.state)[0] ?? '') ?? confirmed)
      const action = { type: 'Expire', now } as const
      return transitionConsent(consent.state, action).effects.length > 0 ? [() => act(consent, action)] : []
    })
    attemptAll([
      ...retries.values(),
      ...expiries,
      settleEpoch,
      () => uses.flush(),
      // Retry entries that the audit log did not accept.
      () => void history.settled(),
    ])
  }

  return {
    sweep,
    settle: (id) => retries.get(consents.find(id))?.(),
    suspend: (id, reason) => act(consents.find(id), { type: 'Suspend', now: clock.now() }, { reason }),

    resume(id) {
      const consent = consents.find(id)
      retries.get(consent)?.()
      return act(consent, { type: 'Resume', now: clock.now() })
    },

    revoke(id, reason) {
      const consent = consents.find(id)
      // Retry an unwritten revocation. Any other pending write is superseded, and must not block the revocation.
      const retry = consent.state.phase === 'revoked' ? retries.get(consent) : undefined
      if (retry === undefined) return act(consent, { type: 'Revoke', now: clock.now() }, { reason })
      retry()
      return toConsentEntry(consent, clock.now())
    },

    revokeAll(reason) {
      const now = clock.now()
      const ending = granted()
      // Revoke and publish everything even if the disk fails. Running work is stopped first.
      attemptAll([
        ...ending.map((consent) => () => act(consent, { type: 'Revoke', now }, { reason })),
        // Evaluated late, so that a superseded write does not overwrite a revocation.
        () => attemptAll([...retries.values()]),
        () => {
          const certificate = epoch.raise(recordEpoch(reason))
          revocationListeners.emit(revocationOfAll(certificate, now + MAX_CONSENT_LIFETIME_MS))
        },
        settleEpoch,
      ])
      return ending.map((consent) => toConsentEntry(consent, clock.now()))
    },

    suspendAfterRestore(reason) {
      // First expire consents, which a corrected clock could otherwise reopen, and retry pending writes.
      sweep()
      const open = granted().filter(({ state }) => state.phase !== 'suspended')
      for (const consent of open) restored.add(consent)
      // No common transaction: a rollback would undo the suspensions on disk but not in memory.
      attemptAll(open.map((consent) => () => act(consent, { type: 'Suspend', now: clock.now() }, { reason })))
      try {
        epoch.jump(records.saveRestored)
      } catch (cause) {
        const text = `every consent is suspended, but the restore could not be recorded (${errorText(cause)}). Free some space and try again`
        throw consentError('consent/not-written', text, {}, cause)
      }
      const suspended = [...restored].filter(({ state }) => state.phase === 'suspended')
      restored.clear()
      return suspended.map((consent) => toConsentEntry(consent, clock.now()))
    },

    learn(text) {
      if (readUnverifiedIssuer(text) !== volunteer.id) return
      const { minEpoch, consents: tokens, until } = verifyCertificate(text)
      const now = clock.now()
      if (confirmedTime(clock) >= until) return
      const revoked = granted().filter(({ state, newest }) =>
        minEpoch === null
          ? getTokenIds(state).some((token) => tokens?.includes(token))
          : newest !== null && newest.claims.epoch < minEpoch,
      )
      const reason = 'the mesh knows that it was revoked'
      attemptAll([
        ...revoked.map((consent) => () => act(consent, { type: 'Revoke', now }, { reason })),
        () => {
          if (minEpoch !== null) epoch.learn(minEpoch, text, recordEpoch(reason))
        },
        settleEpoch,
      ])
    },

    revocations() {
      const single = consents
        .all()
        .filter(({ state }) => state.phase === 'revoked' && clock.now() < state.given.expires)
        .flatMap((consent) => toOwnRevocation(consent) ?? [])
      const certificate = epoch.lastCertificate()
      if (certificate === null) return single
      const { until } = verifyCertificate(certificate)
      return clock.now() >= until ? single : [...single, revocationOfAll(certificate, until)]
    },
  }
}

function revocationOfAll(certificate: string, until: Timestamp): OwnRevocation {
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
