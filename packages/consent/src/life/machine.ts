import { errorText, type Timestamp } from '@askee/core'
import { assertTermsWithin } from '../intersect.ts'
import { type ConsentTerms, MAX_CONSENT_LIFETIME_MS } from '../terms.ts'
import type {
  ActionRejectionCode,
  ConsentAction,
  ConsentEffect,
  ConsentEventType,
  ConsentState,
  GateClosedErrorCode,
  GrantedTerms,
} from './state.ts'

export interface ConsentStep {
  readonly state: ConsentState
  readonly effects: readonly ConsentEffect[]
}

export const INITIAL_CONSENT_STATE: ConsentState = { phase: 'unknown' }

type Of<Type extends ConsentAction['type']> = ConsentAction & { type: Type }

const OPEN_AS_VALID: readonly ConsentEffect[] = [{ type: 'mark', status: 'valid' }, { type: 'open' }]

/**
 * Applies an action to a consent's state machine:
 *
 *     unknown → invited → reviewed → granted ⇄ suspended
 *                  ↓          ↓         ↓ ↘        ↓
 *               refused    refused   renewed …   revoked | expired
 *
 * Revoked, expired and refused are final. The function is pure; an invalid action yields only a `reject` effect.
 */
export function transitionConsent(state: ConsentState, action: ConsentAction): ConsentStep {
  switch (action.type) {
    case 'Invite':
      return invite(state, action)
    case 'Review':
      return review(state, action)
    case 'Grant':
      return grant(state, action)
    case 'Refuse':
      if (state.phase !== 'invited' && state.phase !== 'reviewed') return wrongPhase(state, action)
      return done({ phase: 'refused', at: action.now }, 'refused')
    case 'Renew':
      return renew(state, action)
    case 'Suspend':
      if (!allowsWork(state, action.now)) return wrongPhase(state, action)
      return ended({ phase: 'suspended', given: state.given, before: state.phase }, 'consent/suspended')
    case 'Resume':
      if (state.phase !== 'suspended' || action.now >= state.given.expires) return wrongPhase(state, action)
      return done({ phase: state.before, given: state.given }, 'resumed', ...OPEN_AS_VALID)
    case 'Revoke':
      if (!isGrantedOrSuspended(state)) return wrongPhase(state, action)
      return ended({ phase: 'revoked', given: state.given, at: action.now }, 'consent/revoked')
    case 'Expire':
      return expire(state, action)
    default:
      return action satisfies never
  }
}

/** Whether the consent allows work now. */
export function allowsWork(
  state: ConsentState,
  now: Timestamp,
): state is ConsentState & { phase: 'granted' | 'renewed' } {
  return (state.phase === 'granted' || state.phase === 'renewed') && now < state.given.expires
}

/** Returns the error code that explains why this consent allows no work, or null if it allows work. */
export function getWorkRefusalCode(
  state: ConsentState,
  now: Timestamp,
): GateClosedErrorCode | 'consent/unknown' | null {
  if (allowsWork(state, now)) return null
  if (state.phase === 'revoked' || state.phase === 'suspended') return `consent/${state.phase}`
  return isGrantedOrSuspended(state) || state.phase === 'expired' ? 'consent/expired' : 'consent/unknown'
}

function invite(state: ConsentState, { asked, now }: Of<'Invite'>): ConsentStep {
  if (state.phase !== 'unknown') return reject(state, 'consent/phase', `it is ${state.phase} already`)
  if (now >= asked.until) return reject(state, 'consent/expired', 'the invitation has ended')
  return done({ phase: 'invited', asked }, 'invited')
}

function review(state: ConsentState, { shown, now }: Of<'Review'>): ConsentStep {
  if (state.phase !== 'invited' && state.phase !== 'reviewed') return wrongPhase(state, { type: 'Review' })
  if (now >= state.asked.until) return reject(state, 'consent/expired', 'the invitation has ended')
  const wider = describeWidening(shown.terms, state.asked.terms)
  if (wider !== null) return reject(state, 'consent/widened', wider)
  const next: ConsentState = { phase: 'reviewed', asked: state.asked, shown }
  return state.phase === 'reviewed' ? { state: next, effects: [] } : done(next, 'reviewed')
}

function grant(state: ConsentState, action: Of<'Grant'>): ConsentStep {
  if (state.phase === 'invited')
    return reject(state, 'consent/unreviewed', 'nobody has been shown these terms yet')
  if (state.phase !== 'reviewed') return wrongPhase(state, action)
  const { asked, shown } = state
  const { now, textDigest, token, expires } = action
  if (textDigest !== shown.textDigest) {
    const text = `the text that was shown (${textDigest}) is not the one for these terms (${shown.textDigest})`
    return reject(state, 'consent/text', text)
  }
  if (now >= asked.until) return reject(state, 'consent/expired', 'the invitation has ended')
  if (outlasts(action, shown.terms))
    return reject(state, 'consent/limits', 'it would last longer than was agreed')
  const given = { ...shown, manifest: asked.manifest, tokens: [token], expires }
  return done({ phase: 'granted', given }, 'granted', ...OPEN_AS_VALID)
}

function renew(state: ConsentState, action: Of<'Renew'>): ConsentStep {
  if (!allowsWork(state, action.now)) return wrongPhase(state, action)
  const { given } = state
  const { terms, token, expires } = action
  const left = given.terms.maxRenewals
  if (left < 1) {
    return reject(state, 'consent/renewals', 'it was renewed as often as was agreed: a new grant is needed')
  }
  const wider = describeWidening(terms, { ...given.terms, maxRenewals: left - 1 })
  if (wider !== null) {
    return reject(state, 'consent/widened', `a renewal cannot allow more; this needs a new grant: ${wider}`)
  }
  if (outlasts(action, terms)) return reject(state, 'consent/limits', 'it would last longer than was agreed')
  const next = { ...given, terms, tokens: [token, ...given.tokens], expires }
  return done({ phase: 'renewed', given: next }, 'renewed', { type: 'open' })
}

function expire(state: ConsentState, { now }: Of<'Expire'>): ConsentStep {
  if (state.phase === 'invited' || state.phase === 'reviewed') {
    if (now < state.asked.until) return { state, effects: [] }
    return done({ phase: 'expired', given: null, at: now }, 'expired')
  }
  if (!isGrantedOrSuspended(state) || now < state.given.expires) return { state, effects: [] }
  return ended({ phase: 'expired', given: state.given, at: now }, 'consent/expired')
}

/** Whether the consent was granted and has been neither revoked nor marked as expired. It may be suspended. */
export function isGrantedOrSuspended(
  state: ConsentState,
): state is ConsentState & { phase: 'granted' | 'renewed' | 'suspended' } {
  return state.phase === 'granted' || state.phase === 'renewed' || state.phase === 'suspended'
}

const CONSEQUENCES: Record<GateClosedErrorCode, (tokens: readonly string[]) => ConsentEffect[]> = {
  'consent/revoked': (tokens) => [
    { type: 'erase', tokens },
    { type: 'mark', status: 'invalid' },
    { type: 'tell', tokens },
    record('revoked'),
  ],
  'consent/suspended': () => [{ type: 'mark', status: 'suspended' }, record('suspended')],
  'consent/expired': (tokens) => [{ type: 'erase', tokens }, record('expired')],
}

/** Builds the step that ends or suspends a consent. Closing the gate and killing work are its first effects (CON-5). */
function ended(state: ConsentState & { given: GrantedTerms }, code: GateClosedErrorCode): ConsentStep {
  const { tokens } = state.given
  return {
    state,
    effects: [{ type: 'close', tokens, code }, { type: 'kill', tokens, code }, ...CONSEQUENCES[code](tokens)],
  }
}

/** Whether the terms' `lifetime` is out of range, or the new token would stay valid for longer than that lifetime. */
function outlasts({ now, expires }: Of<'Grant' | 'Renew'>, { lifetime }: ConsentTerms): boolean {
  return !(lifetime >= 1000 && lifetime <= MAX_CONSENT_LIFETIME_MS) || expires > now + lifetime
}

function describeWidening(terms: ConsentTerms, limit: ConsentTerms): string | null {
  try {
    assertTermsWithin(terms, limit)
    return null
  } catch (error) {
    return errorText(error)
  }
}

function done(state: ConsentState, act: ConsentEventType, ...effects: ConsentEffect[]): ConsentStep {
  return { state, effects: [record(act), ...effects] }
}

function record(act: ConsentEventType): ConsentEffect {
  return { type: 'record', act }
}

/** Describes the phase for the error message of a rejected action. */
function describePhase({ phase }: ConsentState, type: ConsentAction['type']): string {
  if (phase === 'unknown') return 'not known'
  if (phase === 'invited' || phase === 'reviewed') return 'an offer that nobody has granted'
  if (phase !== 'granted' && phase !== 'renewed') return phase
  if (type === 'Resume') return 'not suspended'
  return type === 'Suspend' ? 'past its time' : 'granted already'
}

function wrongPhase(state: ConsentState, { type }: Pick<ConsentAction, 'type'>): ConsentStep {
  const text = `${type.toLowerCase()} is not possible: the consent is ${describePhase(state, type)}`
  return reject(state, 'consent/phase', text)
}

function reject(state: ConsentState, code: ActionRejectionCode, text: string): ConsentStep {
  return { state, effects: [{ type: 'reject', code, text }] }
}
