import { type AuditEvent, type Clock, errorText } from '@askee/core'
import { refuse } from '../errors.ts'
import type { EndedConsents } from '../gate.ts'
import type { SignedConsent } from '../token/grant.ts'
import { type Consent, type Consents, entryOf, tokensOf } from './consents.ts'
import type { ConsentHistory } from './history.ts'
import type { Listeners } from './listeners.ts'
import { step } from './machine.ts'
import type { ConsentRecords } from './records.ts'
import type { ConsentEntry, OwnRevocation } from './registry.ts'
import type { ConsentAction } from './state.ts'
import type { StatusKeeper } from './status-keeper.ts'
import type { Uses } from './uses.ts'

export interface EnactmentParts {
  readonly clock: Clock
  readonly records: ConsentRecords
  readonly history: ConsentHistory
  readonly consents: Consents
  readonly status: StatusKeeper
  readonly uses: Uses
  /** Hear at once that a door closed, before anything is written. */
  readonly ends: Listeners<EndedConsents>
  /** Hear of revocations, to tell the mesh. */
  readonly revocationListeners: Listeners<OwnRevocation>
}

/** Carries the machine's steps out: closing and killing first, then the disk, then opening, then telling. */
export class Enactment {
  readonly #parts: EnactmentParts
  /** What was closed while the disk did not take it. It is written as soon as the disk does. */
  readonly #unwritten = new Map<Consent, () => void>()

  constructor(parts: EnactmentParts) {
    this.#parts = parts
  }

  /** @throws AskeeError with the machine's reason; writes a refused grant down, for somebody tried */
  assertPossible(consent: Consent, action: ConsentAction): void {
    const rejected = step(consent.state, action).effects.find((effect) => effect.type === 'reject')
    if (rejected === undefined) return
    this.#parts.history.write(action.type === 'Renew' ? 'renewed' : 'granted', consent.id, 'refused', {
      code: rejected.code,
    })
    throw refuse(rejected.code, rejected.text)
  }

  /** @throws AskeeError with the machine's reason, `consent/not-written` when it holds and the disk did not take it */
  act(
    consent: Consent,
    action: ConsentAction,
    more: { signed?: SignedConsent; content?: AuditEvent['content'] } = {},
  ): ConsentEntry {
    const { clock, records, history, consents, status, uses, ends, revocationListeners } = this.#parts
    const { state, effects } = step(consent.state, action)
    const { signed, content = {} } = more
    for (const effect of effects) {
      if (effect.type === 'reject') throw refuse(effect.code, effect.text)
      if (effect.type === 'close') consent.state = state
      if (effect.type === 'kill') ends.tell(effect)
    }
    const changed = clock.now()
    const write = (): void => {
      // By itself: a count that is undone with the rest would be lost.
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
    let untold = effects.some(({ type }) => type === 'tell')
    const tell = (): void => {
      const revocation = untold ? revocationOf(consent) : null
      untold = false
      if (revocation !== null) revocationListeners.tell(revocation)
    }
    const attempt = (): void => {
      try {
        write()
        tell()
      } catch (cause) {
        if (consent.state !== state) throw cause
        this.#unwritten.set(consent, attempt)
        status.changed()
        // The certificate was signed at the grant: no disk is needed to tell others.
        tell()
        const text = `the consent is closed and its work is stopped, but this could not be saved (${errorText(cause)}). Free some space before you stop the agent. It retries every second`
        throw refuse('consent/not-written', text, { consent: consent.id }, cause)
      }
    }
    attempt()
    return entryOf(consent, clock.now())
  }

  /**
   * Writes what was closed while the disk did not take it.
   * @returns whether there was something
   * @throws AskeeError `consent/not-written` when the disk still does not
   */
  settle(consent: Consent): boolean {
    const attempt = this.#unwritten.get(consent)
    attempt?.()
    return attempt !== undefined
  }

  /** One attempt for each consent that is not written. */
  unwritten(): readonly (() => void)[] {
    return [...this.#unwritten.values()]
  }
}

/** What the mesh is to hear of a revoked consent, or null when its token is damaged. */
export function revocationOf({ held, state }: Consent): OwnRevocation | null {
  if (held === null) return null
  const { claims, certificate } = held
  return { requester: claims.audience, tokens: tokensOf(state), certificate, until: claims.expires }
}

/** What the history says of every act, beside the act's own words. */
function contentOf({ manifest, digest }: Consent, content: AuditEvent['content']): AuditEvent['content'] {
  return { requester: manifest.requester, manifest: digest, ...content }
}
