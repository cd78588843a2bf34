import { type Clock, errorText, type Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import { refuse } from '../errors.ts'
import { issuerOf, verifyCertificate } from '../revocation/certificate.ts'
import { MAX_LIFETIME_MS } from '../terms.ts'
import { type Consent, type Consents, entryOf, tokensOf } from './consents.ts'
import type { Enactment } from './enactment.ts'
import type { ConsentHistory } from './history.ts'
import type { Listeners } from './listeners.ts'
import { isGiven, step } from './machine.ts'
import type { OwnEpoch } from './own-epoch.ts'
import type { ConsentRecords } from './records.ts'
import type { ConsentEntry, OwnRevocation } from './registry.ts'
import type { Uses } from './uses.ts'

export interface EndingParts {
  readonly clock: Clock
  readonly volunteer: Pick<Identity, 'id'>
  readonly records: ConsentRecords
  readonly history: ConsentHistory
  readonly consents: Consents
  readonly epoch: OwnEpoch
  readonly uses: Uses
  readonly revocationListeners: Listeners<OwnRevocation>
  readonly enactment: Enactment
}

/** The ends of consents: for a while, for ever, all of them, and by time. */
export class Ending {
  readonly #parts: EndingParts
  /** Suspended for a database that was put back, by a call that has not come to its end. */
  readonly #restored = new Set<Consent>()

  constructor(parts: EndingParts) {
    this.#parts = parts
  }

  suspend(id: string, reason: string): ConsentEntry {
    const { consents, clock, enactment } = this.#parts
    return enactment.act(consents.find(id), { type: 'Suspend', now: clock.now() }, { content: { reason } })
  }

  resume(id: string): ConsentEntry {
    const { consents, clock, enactment } = this.#parts
    const consent = consents.find(id)
    enactment.settle(consent)
    return enactment.act(consent, { type: 'Resume', now: clock.now() })
  }

  revoke(id: string, reason: string): ConsentEntry {
    const { consents, clock, enactment } = this.#parts
    const consent = consents.find(id)
    // Revoked before, on disk only now. What else the disk did not take may not hold up a revocation, which takes its place.
    if (consent.state.phase === 'revoked' && enactment.settle(consent)) return entryOf(consent, clock.now())
    return enactment.act(consent, { type: 'Revoke', now: clock.now() }, { content: { reason } })
  }

  revokeAll(reason: string): readonly ConsentEntry[] {
    const { consents, clock, enactment, epoch, history, revocationListeners } = this.#parts
    const now = clock.now()
    const given = consents.all().filter(({ state }) => isGiven(state))
    // All of them end, and everybody is told, also when the disk takes and gives none of it. What runs ends first.
    attemptAll([
      ...given.map(
        (consent) => () => enactment.act(consent, { type: 'Revoke', now }, { content: { reason } }),
      ),
      // Looked up only now: what a revocation has taken the place of must not be written over it.
      () => attemptAll(enactment.unwritten()),
      () => {
        const to = epoch.raise((raised) => history.write('revoked', 'all', 'done', { reason, epoch: raised }))
        revocationListeners.tell(everything(to.certificate, now + MAX_LIFETIME_MS))
      },
      () => this.#settleEpoch(),
    ])
    return given.map((consent) => entryOf(consent, clock.now()))
  }

  /** @returns the consents that it suspended, also in a call before that failed */
  suspendAfterRestore(reason: string): readonly ConsentEntry[] {
    const { consents, clock, enactment, epoch, records } = this.#parts
    // First what time has ended: by a clock that is put right later it could be open again. And what the disk did not take.
    this.sweep()
    const open = consents.all().filter(({ state }) => state.phase === 'granted' || state.phase === 'renewed')
    for (const consent of open) this.#restored.add(consent)
    // Each by itself: memory takes a suspension at once, so a transaction around them all could undo it on disk alone.
    attemptAll(
      open.map((consent) => () => {
        enactment.act(consent, { type: 'Suspend', now: clock.now() }, { content: { reason } })
      }),
    )
    try {
      epoch.jump(() => records.saveRestored())
    } catch (cause) {
      const text = `every consent is suspended, but the restore could not be recorded (${errorText(cause)}). Free some space and try again`
      throw refuse('consent/not-written', text, {}, cause)
    }
    const suspended = [...this.#restored].filter(({ state }) => state.phase === 'suspended')
    this.#restored.clear()
    return suspended.map((consent) => entryOf(consent, clock.now()))
  }

  /** Revokes what a certificate of the owner ends and this machine knows nothing of: its database was put back. */
  learn(text: string): void {
    const { consents, clock, enactment, epoch, history, volunteer } = this.#parts
    if (issuerOf(text) !== volunteer.id) return
    const { minEpoch, consents: revoked, until } = verifyCertificate(text)
    const now = clock.now()
    if (now >= until) return
    const isMeant = (consent: Consent): boolean =>
      minEpoch === null
        ? tokensOf(consent.state).some((token) => revoked?.includes(token))
        : consent.held !== null && consent.held.claims.epoch < minEpoch
    const content = { reason: 'the mesh knows that it was revoked' }
    attemptAll([
      ...consents
        .all()
        .filter((consent) => isGiven(consent.state) && isMeant(consent))
        .map((consent) => () => enactment.act(consent, { type: 'Revoke', now }, { content })),
      () => {
        if (minEpoch === null) return
        epoch.learn(minEpoch, text, (raised) =>
          history.write('revoked', 'all', 'done', { ...content, epoch: raised }),
        )
      },
      () => this.#settleEpoch(),
    ])
  }

  /** The revocation of everything, as long as anything that it ends may not have ended by itself; null when there was none. */
  revokedAll(): OwnRevocation | null {
    const { epoch, clock } = this.#parts
    if (epoch.told === null) return null
    const { until } = verifyCertificate(epoch.told)
    return clock.now() >= until ? null : everything(epoch.told, until)
  }

  settle(id: string): void {
    const { consents, enactment } = this.#parts
    enactment.settle(consents.find(id))
  }

  sweep(): void {
    const { consents, clock, enactment, uses, history } = this.#parts
    const now = clock.now()
    const ending = consents
      .all()
      .filter(({ state }) => step(state, { type: 'Expire', now }).effects.length > 0)
    attemptAll([
      ...enactment.unwritten(),
      ...ending.map((consent) => () => enactment.act(consent, { type: 'Expire', now })),
      () => this.#settleEpoch(),
      () => uses.flush(),
      // What the audit log did not take when it was done.
      () => void history.settled(),
    ])
  }

  #settleEpoch(): void {
    try {
      this.#parts.epoch.settle()
    } catch (cause) {
      const text = `every consent is revoked, but this could not be saved (${errorText(cause)}). Free some space before you stop the agent. It retries every second`
      throw refuse('consent/not-written', text, {}, cause)
    }
  }
}

function everything(certificate: string, until: Timestamp): OwnRevocation {
  return { requester: null, tokens: [], certificate, until }
}

/** Does all of it, whatever fails. @throws the first error */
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
