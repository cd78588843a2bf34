import { type AuditEvent, errorText, type ListenerSet } from '@askee/core'
import { consentError } from '../errors.ts'
import type { EndedTokensNotice } from '../gate.ts'
import type { SignedConsent } from '../token/grant.ts'
import { type Consent, type ConsentIndex, getTokenIds, toConsentEntry } from './consents.ts'
import type { ConsentHistory } from './history.ts'
import { transitionConsent } from './machine.ts'
import type { RevocationEpoch } from './own-epoch.ts'
import type { ConsentTables } from './records.ts'
import type {
  ConsentEntry,
  ConsentRegistryComponents,
  ConsentRegistryInit,
  OwnRevocation,
} from './registry.ts'
import type { ConsentAction } from './state.ts'
import type { StatusSigner } from './status-signer.ts'
import type { UsageCounter } from './use-counter.ts'

/** What the parts of the registry share. */
export interface RegistryContext extends ConsentRegistryComponents, ConsentRegistryInit {
  readonly statusUri: string
  readonly records: ConsentTables
  readonly history: ConsentHistory
  readonly consents: ConsentIndex
  readonly status: StatusSigner
  readonly uses: UsageCounter
  readonly epoch: RevocationEpoch
  /** Listeners that are notified as soon as a consent stops allowing work, before anything is written. */
  readonly endListeners: ListenerSet<[EndedTokensNotice]>
  /** Listeners that publish this node's revocations. */
  readonly revocationListeners: ListenerSet<[OwnRevocation]>
}

/**
 * Runs the effects that the consent state machine returns. It first closes the gate and kills work, then stores the new
 * state, then opens the gate, and finally notifies listeners.
 */
export interface EffectRunner {
  /**
   * Applies an action to a consent and runs its effects.
   * @param details added to the action's history entry
   * @param signed the new token of a grant or renewal
   * @throws AskeeError if the action is rejected; `consent/not-written` if it took effect but could not be stored
   */
  act(
    consent: Consent,
    action: ConsentAction,
    details?: AuditEvent['content'],
    signed?: SignedConsent,
  ): ConsentEntry
  /** For each ended or suspended consent whose state was not stored, a function that retries the write and throws if it fails. */
  readonly retries: ReadonlyMap<Consent, () => void>
}

export function createEffectRunner(context: RegistryContext): EffectRunner {
  const { clock, records, history, consents, status, uses, endListeners, revocationListeners } = context
  const retries = new Map<Consent, () => void>()

  const act: EffectRunner['act'] = (consent, action, details, signed) => {
    const { state, effects } = transitionConsent(consent.state, action)
    for (const effect of effects) {
      if (effect.type === 'reject') throw consentError(effect.code, effect.text)
      if (effect.type === 'close') consent.state = state
      if (effect.type === 'kill') endListeners.emit(effect)
    }
    const { id, manifest, digest } = consent
    const content = { requester: manifest.requester, manifest: digest, ...details }
    const now = clock.now()
    // An expiry may be noticed late, such as after sleep. It still precedes what the user has decided since.
    const changed = state.phase === 'expired' ? Math.min(now, consent.newest?.claims.expires ?? now) : now
    const write = (): void => {
      // Outside the transaction: a rollback would lose the counts.
      uses.flush(id)
      records.atomically(() => {
        records.saveConsent({ ...consent, state, changed })
        if (signed !== undefined) records.saveToken(id, signed)
        for (const effect of effects)
          if (effect.type === 'record') history.write(effect.act, id, 'done', content)
      })
      retries.delete(consent)
      consent.state = state
      consent.changed = changed
      if (signed !== undefined) consent.newest = signed
      consents.add(consent)
      status.invalidate()
    }
    let isPending = effects.some(({ type }) => type === 'tell')
    const emit = (): void => {
      const revocation = isPending ? toOwnRevocation(consent) : null
      isPending = false
      if (revocation !== null) revocationListeners.emit(revocation)
    }
    const attempt = (): void => {
      try {
        write()
        emit()
      } catch (cause) {
        if (consent.state !== state) throw cause
        retries.set(consent, attempt)
        status.invalidate()
        // The certificate was signed at the grant, so publishing it needs no write.
        emit()
        const text = `the consent is closed and its work is stopped, but this could not be saved (${errorText(cause)}). Free some space before you stop the agent. It retries every second`
        throw consentError('consent/not-written', text, { consent: id }, cause)
      }
    }
    attempt()
    return toConsentEntry(consent, clock.now())
  }

  return { act, retries }
}

/** Returns the revocation to publish for a consent, or null if its token is damaged. */
export function toOwnRevocation({ newest, state }: Consent): OwnRevocation | null {
  if (newest === null) return null
  const { claims, certificate } = newest
  return { requester: claims.audience, tokens: getTokenIds(state), certificate, until: claims.expires }
}
