import { type AuditEvent, type Clock, errorText } from '@askee/core'
import { consentError } from '../errors.ts'
import type { EndedTokensNotice } from '../gate.ts'
import type { SignedConsent } from '../token/grant.ts'
import { type Consent, type ConsentIndex, getTokenIds, toConsentEntry } from './consents.ts'
import type { ConsentHistory } from './history.ts'
import type { ListenerSet } from './listeners.ts'
import { transitionConsent } from './machine.ts'
import type { ConsentTables } from './records.ts'
import type { ConsentEntry, OwnRevocation } from './registry.ts'
import type { ConsentAction } from './state.ts'
import type { StatusSigner } from './status-signer.ts'
import type { ConsentUsageCounter } from './use-counter.ts'

export interface EffectRunnerComponents {
  readonly clock: Clock
  readonly records: ConsentTables
  readonly history: ConsentHistory
  readonly consents: ConsentIndex
  readonly status: StatusSigner
  readonly uses: ConsentUsageCounter
  /** Listeners that are notified as soon as a consent stops allowing work, before anything is written. */
  readonly ends: ListenerSet<EndedTokensNotice>
  /** Listeners that publish this node's revocations. */
  readonly revocationListeners: ListenerSet<OwnRevocation>
}

/**
 * Runs the effects that the consent state machine returns. It first closes the gate and kills work, then stores the new
 * state, then opens the gate, and finally notifies listeners.
 */
export class EffectRunner {
  readonly #components: EffectRunnerComponents
  /** Retry callbacks for ended or suspended consents whose new state could not be written. */
  readonly #unwritten = new Map<Consent, () => void>()

  constructor(components: EffectRunnerComponents) {
    this.#components = components
  }

  /** Throws an AskeeError, and records the attempt in the history, if the state machine would reject the action. */
  assertPossible(consent: Consent, action: ConsentAction): void {
    const rejected = transitionConsent(consent.state, action).effects.find(
      (effect) => effect.type === 'reject',
    )
    if (rejected === undefined) return
    this.#components.history.write(action.type === 'Renew' ? 'renewed' : 'granted', consent.id, 'refused', {
      code: rejected.code,
    })
    throw consentError(rejected.code, rejected.text)
  }

  /**
   * Applies an action to a consent and runs its effects.
   * @throws AskeeError if the action is rejected; `consent/not-written` if it took effect but could not be stored
   */
  act(
    consent: Consent,
    action: ConsentAction,
    more: { signed?: SignedConsent; content?: AuditEvent['content'] } = {},
  ): ConsentEntry {
    const { clock, records, history, consents, status, uses, ends, revocationListeners } = this.#components
    const { state, effects } = transitionConsent(consent.state, action)
    const { signed, content = {} } = more
    for (const effect of effects) {
      if (effect.type === 'reject') throw consentError(effect.code, effect.text)
      if (effect.type === 'close') consent.state = state
      if (effect.type === 'kill') ends.emit(effect)
    }
    const changed = clock.now()
    const write = (): void => {
      // Outside the transaction: a rollback would lose the counts.
      uses.flush(consent.id)
      records.atomically(() => {
        records.saveConsent({
          id: consent.id,
          state,
          manifest: consent.text,
          statusIndex: consent.statusIndex,
          changed,
        })
        if (signed !== undefined) records.saveToken(consent.id, signed)
        for (const effect of effects) {
          if (effect.type === 'record')
            history.write(effect.act, consent.id, 'done', contentOf(consent, content))
        }
      })
      this.#unwritten.delete(consent)
      consent.state = state
      consent.changed = changed
      if (signed !== undefined) consent.held = signed
      consents.add(consent)
      status.changed()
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
        this.#unwritten.set(consent, attempt)
        status.changed()
        // The certificate was signed at the grant, so publishing it needs no write.
        emit()
        const text = `the consent is closed and its work is stopped, but this could not be saved (${errorText(cause)}). Free some space before you stop the agent. It retries every second`
        throw consentError('consent/not-written', text, { consent: consent.id }, cause)
      }
    }
    attempt()
    return toConsentEntry(consent, clock.now())
  }

  /**
   * Retries the failed write of an ended or suspended consent.
   * @returns whether a write was pending
   * @throws AskeeError `consent/not-written` if it fails again
   */
  settle(consent: Consent): boolean {
    const attempt = this.#unwritten.get(consent)
    attempt?.()
    return attempt !== undefined
  }

  /** One retry callback for each consent with a pending write. */
  unwritten(): readonly (() => void)[] {
    return [...this.#unwritten.values()]
  }
}

/** Returns the revocation to publish for a consent, or null if its token is damaged. */
export function toOwnRevocation({ held, state }: Consent): OwnRevocation | null {
  if (held === null) return null
  const { claims, certificate } = held
  return { requester: claims.audience, tokens: getTokenIds(state), certificate, until: claims.expires }
}

/** Adds the fields that every history entry has. */
function contentOf({ manifest, digest }: Consent, content: AuditEvent['content']): AuditEvent['content'] {
  return { requester: manifest.requester, manifest: digest, ...content }
}
