import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type ConsentAction, type ConsentState, type ConsentTerms, diffTerms } from '../src/index.ts'
import {
  allowsWork,
  getWorkRefusalCode,
  INITIAL_CONSENT_STATE,
  transitionConsent,
} from '../src/life/machine.ts'
import { arbitraryTerms, SAMPLE_CONSENT_TERMS } from './support.ts'

const digest = (text: string): string => text.repeat(64).slice(0, 64)

/** Generates an arbitrary action, valid or not, for a given time. */
const anyAction: fc.Arbitrary<(now: number) => ConsentAction> = fc.oneof(
  arbitraryTerms.map((terms) => (now: number) => ({
    type: 'Invite' as const,
    now,
    asked: { manifest: digest('a'), terms, until: now + 5000 },
  })),
  fc.tuple(fc.option(arbitraryTerms), fc.constantFrom('b', 'c')).map(([terms, text]) => (now: number) => ({
    type: 'Review' as const,
    now,
    shown: { terms: terms ?? SAMPLE_CONSENT_TERMS, textDigest: digest(text), clauses: [] },
  })),
  fc
    .tuple(fc.constantFrom('b', 'c'), fc.integer({ min: 1, max: 20_000 }), fc.integer())
    .map(([text, life, id]) => (now: number) => ({
      type: 'Grant' as const,
      now,
      textDigest: digest(text),
      token: String(id),
      expires: now + life,
    })),
  fc
    .tuple(arbitraryTerms, fc.integer({ min: 1, max: 20_000 }), fc.integer())
    .map(([terms, life, id]) => (now: number) => ({
      type: 'Renew' as const,
      now,
      terms,
      token: String(id),
      expires: now + life,
    })),
  fc
    .constantFrom(
      'Refuse' as const,
      'Suspend' as const,
      'Resume' as const,
      'Revoke' as const,
      'Expire' as const,
    )
    .map((type) => (now: number) => ({ type, now })),
)

interface Visit {
  readonly now: number
  readonly action: ConsentAction
  readonly before: ConsentState
  readonly after: ConsentState
  readonly effects: readonly { readonly type: string }[]
}

/** A sequence of actions, biased toward a grant so that every phase is reached. */
const anyLife: fc.Arbitrary<readonly Visit[]> = fc
  .tuple(
    arbitraryTerms,
    fc.array(fc.tuple(anyAction, fc.integer({ min: 0, max: 3000 })), { maxLength: 25 }),
    fc.boolean(),
  )
  .map(([terms, actions, isGranted]) => {
    let now = 1_000_000
    let state: ConsentState = INITIAL_CONSENT_STATE
    const visits: Visit[] = []
    const go = (action: ConsentAction): void => {
      const { state: after, effects } = transitionConsent(state, action)
      visits.push({ now, action, before: state, after, effects })
      state = after
    }
    if (isGranted) {
      const generous = { ...terms, maxRenewals: 31, lifetime: 10_000_000 }
      go({ type: 'Invite', now, asked: { manifest: digest('a'), terms: generous, until: now + 5000 } })
      go({ type: 'Review', now, shown: { terms: generous, textDigest: digest('b'), clauses: [] } })
      go({ type: 'Grant', now, textDigest: digest('b'), token: 'first', expires: now + 20_000 })
    }
    for (const [make, pause] of actions) {
      now += pause
      go(make(now))
    }
    return visits
  })

const RUNS = { numRuns: 400 }
const given = (state: ConsentState): ConsentTerms | null =>
  'given' in state && state.given !== null ? state.given.terms : null

describe('the consent state machine', () => {
  it('CON-3 never allows work unless the user granted the reviewed text', async () => {
    await fc.assert(
      fc.property(anyLife, (visits) => {
        for (const { before, after, action, now } of visits) {
          if (allowsWork(before, now) || !allowsWork(after, now) || action.type === 'Resume') continue
          expect(action.type).toBe('Grant')
          expect(before.phase).toBe('reviewed')
          if (before.phase !== 'reviewed' || action.type !== 'Grant') return
          expect(action.textDigest).toBe(before.shown.textDigest)
          expect(given(after)).toEqual(before.shown.terms)
          const wider = diffTerms(before.asked.terms, before.shown.terms).some(
            ({ effect }) => effect === 'wider',
          )
          expect(wider).toBe(false)
        }
      }),
      RUNS,
    )
  })

  it('CON-5 never leaves the revoked, expired or refused phase', async () => {
    await fc.assert(
      fc.property(anyLife, (visits) => {
        for (const { before, after, effects } of visits) {
          if (!['revoked', 'expired', 'refused'].includes(before.phase)) continue
          expect(after).toBe(before)
          expect(effects.filter(({ type }) => type !== 'reject')).toEqual([])
        }
      }),
      RUNS,
    )
  })

  it('CON-6 never widens the terms after the grant', async () => {
    await fc.assert(
      fc.property(anyLife, (visits) => {
        for (const { before, after } of visits) {
          const [old, now] = [given(before), given(after)]
          if (old === null || now === null) continue
          expect(diffTerms(old, now).filter(({ effect }) => effect === 'wider')).toEqual([])
        }
      }),
      RUNS,
    )
  })

  it('CON-1 refuses work with the matching error code once a consent is suspended or has ended', async () => {
    await fc.assert(
      fc.property(anyLife, (visits) => {
        for (const { after, now } of visits) {
          const open = allowsWork(after, now)
          expect(getWorkRefusalCode(after, now) === null).toBe(open)
          if (!['granted', 'renewed'].includes(after.phase)) expect(open).toBe(false)
          if ('given' in after && after.given !== null && now >= after.given.expires) expect(open).toBe(false)
        }
      }),
      RUNS,
    )
  })

  it('CON-5 closes the gate and kills work before the other effects of a revocation', async () => {
    await fc.assert(
      fc.property(anyLife, (visits) => {
        for (const { before, after, effects, now } of visits) {
          const types = effects.map(({ type }) => type)
          if (allowsWork(before, now) && !allowsWork(after, now))
            expect(types.slice(0, 2)).toEqual(['close', 'kill'])
          const isRevoked = before.phase !== 'revoked' && after.phase === 'revoked'
          expect(types.includes('tell')).toBe(isRevoked)
          if (isRevoked) expect(types).toContain('erase')
        }
      }),
      RUNS,
    )
  })

  it('CON-7 changes phase only on an accepted action, and records each change', async () => {
    await fc.assert(
      fc.property(anyLife, (visits) => {
        for (const { before, after, effects } of visits) {
          const types = effects.map(({ type }) => type)
          if (before.phase !== after.phase) expect(types).toContain('record')
          if (types.includes('reject')) {
            expect(after).toBe(before)
            expect(types).toEqual(['reject'])
          }
        }
      }),
      RUNS,
    )
  })

  it('CON-3 refuses a grant unless its exact text was reviewed', () => {
    const asked = { manifest: digest('a'), terms: SAMPLE_CONSENT_TERMS, until: 10_000 }
    const invited = transitionConsent(INITIAL_CONSENT_STATE, { type: 'Invite', now: 0, asked }).state
    const grant = { type: 'Grant', now: 1, textDigest: digest('b'), token: 't', expires: 1000 } as const
    expect(transitionConsent(invited, grant).effects).toMatchObject([
      { type: 'reject', code: 'consent/unreviewed' },
    ])
    const shown = { terms: SAMPLE_CONSENT_TERMS, textDigest: digest('c'), clauses: [] }
    const reviewed = transitionConsent(invited, { type: 'Review', now: 1, shown }).state
    expect(transitionConsent(reviewed, grant).effects).toMatchObject([
      { type: 'reject', code: 'consent/text' },
    ])
    expect(transitionConsent(reviewed, { ...grant, textDigest: digest('c') }).state.phase).toBe('granted')
    const late = { ...grant, textDigest: digest('c'), now: 10_000 }
    expect(transitionConsent(reviewed, late).effects).toMatchObject([
      { type: 'reject', code: 'consent/expired' },
    ])
  })
})
