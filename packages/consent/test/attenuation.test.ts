import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type ConsentTerms, diffTerms, intersectTerms, verifyConsent } from '../src/index.ts'
import { verifyCertificate } from '../src/revocation/certificate.ts'
import { deriveNarrowerToken } from '../src/testing/index.ts'
import { type ConsentClaims, claimsToPayload, termsFromClaims } from '../src/token/claims.ts'
import { renewConsent } from '../src/token/grant.ts'
import { encodePermissions } from '../src/token/terms-payload.ts'
import {
  arbitraryTerms,
  expectedParties,
  forgeToken,
  grantTestConsent,
  NOW,
  nodeIdentity,
  randomTokenId,
  SAMPLE_CONSENT_TERMS,
  thrownErrorCode,
  unrelatedIdentity,
  volunteer,
} from './support.ts'

const STATUS = { list: 'askee://child', index: 1 }

/** Generates user choices, both narrower and wider than the requested terms. */
const anyChoices = arbitraryTerms.map(
  ({ permissions: { resources, tasks, monitoring }, purposes, data, maxRenewals }) => ({
    ...resources,
    kinds: tasks.kinds,
    minReputation: tasks.minReputation,
    maxDurationHours: tasks.maxDurationHours,
    resourceMonitoring: monitoring.resourceMonitoring,
    purposes,
    data,
    maxRenewals,
  }),
)

/** Caps `asked` at `limit`. */
function within(limit: ConsentTerms, asked: ConsentTerms): ConsentTerms {
  const { resources, tasks, monitoring } = asked.permissions
  const choices = { ...resources, ...tasks, resourceMonitoring: monitoring.resourceMonitoring }
  const { purposes, data, lifetime, maxRenewals } = asked
  try {
    return intersectTerms(limit, { ...choices, purposes, data, lifetime, maxRenewals })
  } catch {
    // Nothing is left of kinds or purposes.
    return intersectTerms(limit, {
      ...choices,
      data,
      lifetime,
      maxRenewals,
      kinds: limit.permissions.tasks.kinds,
    })
  }
}

function wider(before: ConsentTerms, after: ConsentTerms): readonly string[] {
  return diffTerms(before, after)
    .filter(({ effect }) => effect === 'wider')
    .map(({ field }) => field)
}

describe('narrowing a consent', () => {
  it('CON-3 grants only what the requester asked for and the user also chose', async () => {
    await fc.assert(
      fc.property(arbitraryTerms, anyChoices, (asked, choices) => {
        let terms: ConsentTerms
        try {
          terms = intersectTerms(asked, choices)
        } catch {
          return
        }
        expect(wider(asked, terms)).toEqual([])
        const { resources, tasks, monitoring } = terms.permissions
        expect(resources.cpuPercentMax).toBeLessThanOrEqual(choices.cpuPercentMax)
        expect(tasks.minReputation).toBeGreaterThanOrEqual(choices.minReputation)
        expect(tasks.kinds.every((kind) => choices.kinds.includes(kind))).toBe(true)
        expect(terms.data.every((item) => choices.data.includes(item))).toBe(true)
        expect(monitoring.resourceMonitoring && !choices.resourceMonitoring).toBe(false)
        expect(intersectTerms(terms, choices)).toEqual(terms)
      }),
      { numRuns: 200 },
    )
  })

  it('CON-6 reports each changed term as either wider or narrower', async () => {
    await fc.assert(
      fc.property(arbitraryTerms, arbitraryTerms, (a, b) => {
        const there = diffTerms(a, b)
        const back = diffTerms(b, a)
        expect(back.length).toBe(there.length)
        expect(diffTerms(a, a)).toEqual([])
        expect(there.filter(({ effect }) => effect === 'wider').length).toBe(
          back.filter(({ effect }) => effect === 'narrower').length,
        )
      }),
      { numRuns: 200 },
    )
  })

  it('CON-4 never derives a token that allows more than any of its ancestors', async () => {
    await fc.assert(
      fc.property(
        arbitraryTerms,
        fc.array(anyChoices, { minLength: 1, maxLength: 2 }),
        (terms, narrowings) => {
          let { token } = grantTestConsent(terms)
          for (const choices of narrowings) {
            try {
              token = deriveNarrowerToken(nodeIdentity, token, {
                id: randomTokenId(),
                now: NOW,
                choices,
                status: STATUS,
              }).token
            } catch (error) {
              expect(error).toMatchObject({ code: 'consent/limits' })
              return
            }
          }
          const consent = verifyConsent(token, expectedParties, NOW)
          expect(consent.grantor).toBe(volunteer.id)
          for (const parent of consent.ancestors) {
            expect(
              wider(
                { ...termsFromClaims(parent), lifetime: 0 },
                { ...termsFromClaims(consent), lifetime: 0 },
              ),
            ).toEqual([])
            expect(consent.expires).toBeLessThanOrEqual(parent.expires)
          }
        },
      ),
      { numRuns: 60 },
    )
  })

  it('CON-4 refuses a correctly signed derived token that widens any term', () => {
    const parent = grantTestConsent()
    const child = deriveNarrowerToken(nodeIdentity, parent.token, {
      id: randomTokenId(),
      now: NOW,
      choices: {},
      status: STATUS,
    })
    const own = claimsToPayload(child.claims)
    const widenings: readonly [what: string, change: Record<string, unknown>, code: string][] = [
      ['memory', { resources: { ...own.resources, ram_mb_max: 65 } }, 'consent/widened'],
      ['processor', { resources: { ...own.resources, cpu_percent_max: 51 } }, 'consent/widened'],
      ['storage', { resources: { ...own.resources, storage_gb_max: 1.5 } }, 'consent/widened'],
      ['network', { resources: { ...own.resources, bandwidth_mbps_max: 11 } }, 'consent/widened'],
      ['a kind', { tasks: { ...own.tasks, kinds: ['ml-training'] } }, 'consent/widened'],
      ['duration', { tasks: { ...own.tasks, max_duration_hours: 2 } }, 'consent/widened'],
      ['yielding', { monitoring: { ...own.monitoring, user_activity_yield: false } }, 'consent/widened'],
      ['writing down', { monitoring: { ...own.monitoring, audit_logging: false } }, 'consent/widened'],
      ['a purpose', { purpose: ['selling it'] }, 'consent/widened'],
      ['data', { data: ['personal'] }, 'consent/widened'],
      ['renewals', { max_renewals: 4 }, 'consent/widened'],
      ['end', { exp: own.exp + 1 }, 'consent/widened'],
      ['beginning', { nbf: own.nbf - 1 }, 'consent/widened'],
      ['another requester', { aud: unrelatedIdentity.id }, 'consent/widened'],
      ['another node', { sub: unrelatedIdentity.id }, 'consent/widened'],
      ['another text', { policy_hash: '00'.repeat(32) }, 'consent/widened'],
    ]
    for (const [what, change, code] of widenings) {
      const bad = forgeToken(change, nodeIdentity, child)
      expect([what, thrownErrorCode(() => verifyConsent(bad, expectedParties, NOW))]).toEqual([what, code])
    }
    expect(
      thrownErrorCode(() => verifyConsent(forgeToken({}, nodeIdentity, child), expectedParties, NOW)),
    ).toBeUndefined()
  })

  it('CON-4 refuses a derived token with the wrong signer or too long a chain', () => {
    const parent = grantTestConsent()
    const child = deriveNarrowerToken(nodeIdentity, parent.token, {
      id: randomTokenId(),
      now: NOW,
      choices: {},
      status: STATUS,
    })
    expect(
      thrownErrorCode(() => verifyConsent(forgeToken({}, unrelatedIdentity, child), expectedParties, NOW)),
    ).toBe('consent/chain')
    const strange = { id: randomTokenId(), now: NOW, choices: {}, status: STATUS }
    expect(thrownErrorCode(() => deriveNarrowerToken(unrelatedIdentity, parent.token, strange))).toBe(
      'consent/chain',
    )
    let { token } = parent
    for (let depth = 2; depth <= 3; depth++) {
      token = deriveNarrowerToken(nodeIdentity, token, {
        id: randomTokenId(),
        now: NOW,
        choices: {},
        status: STATUS,
      }).token
    }
    expect(verifyConsent(token, expectedParties, NOW).ancestors).toHaveLength(2)
    const tooDeep = { id: randomTokenId(), now: NOW, choices: {}, status: STATUS }
    expect(thrownErrorCode(() => deriveNarrowerToken(nodeIdentity, token, tooDeep))).toMatch(
      /^consent\/(depth|malformed)$/,
    )
  })

  it('CON-6 refuses a renewal that widens the terms or exceeds the agreed number of renewals', () => {
    const first = grantTestConsent({ maxRenewals: 1 })
    const now = NOW + 60_000
    const terms = { ...SAMPLE_CONSENT_TERMS, maxRenewals: 0 }
    const next = renewConsent(volunteer, first.claims, [first.claims.id], { id: randomTokenId(), now, terms })
    expect(next.claims).toMatchObject({
      renewOf: first.claims.id,
      maxRenewals: 0,
      expires: now + SAMPLE_CONSENT_TERMS.lifetime,
    })
    const again = { id: randomTokenId(), now, terms }
    expect(thrownErrorCode(() => renewConsent(volunteer, next.claims, [], again))).toBe('consent/renewals')
    const more = { ...again, terms: { ...terms, data: ['personal' as const] } }
    expect(thrownErrorCode(() => renewConsent(volunteer, first.claims, [], more))).toBe('consent/widened')
    const longer = { ...again, terms: { ...terms, lifetime: SAMPLE_CONSENT_TERMS.lifetime + 1000 } }
    expect(thrownErrorCode(() => renewConsent(volunteer, first.claims, [], longer))).toBe('consent/widened')
  })

  it('CON-4 accepts a derived token if and only if it allows no more than its ancestors', async () => {
    let taken = 0
    const claims = fc.record({
      terms: arbitraryTerms,
      child: arbitraryTerms,
      depth: fc.constantFrom(1, 2),
      narrow: fc.boolean(),
    })
    await fc.assert(
      fc.property(claims, ({ terms, child, depth, narrow }) => {
        let parent = grantTestConsent(terms)
        if (depth === 2) {
          const draft = { id: randomTokenId(), now: NOW, choices: {}, status: STATUS }
          parent = deriveNarrowerToken(nodeIdentity, parent.token, draft)
        }
        const draft = { id: randomTokenId(), now: NOW, choices: {}, status: STATUS }
        const own = deriveNarrowerToken(nodeIdentity, parent.token, draft)
        // Make half of them narrower, or almost every child would be refused.
        const said = narrow ? within(terms, child) : child
        const payload = { ...encodePermissions(said), max_renewals: said.maxRenewals }
        const isWider =
          wider({ ...termsFromClaims(parent.claims), lifetime: 0 }, { ...said, lifetime: 0 }).length > 0
        const code = thrownErrorCode(() =>
          verifyConsent(forgeToken(payload, nodeIdentity, own), expectedParties, NOW),
        )
        expect(code).toBe(isWider ? 'consent/widened' : undefined)
        if (!isWider) taken++
      }),
      { numRuns: 120 },
    )
    expect(taken).toBeGreaterThan(10)
  })

  it('CON-6 keeps a renewal chain within the granted terms, lifetime and renewal count', async () => {
    const step = fc.record({
      terms: arbitraryTerms,
      after: fc.integer({ min: 0, max: 5000 }),
      honest: fc.boolean(),
    })
    await fc.assert(
      fc.property(arbitraryTerms, fc.array(step, { maxLength: 8 }), (terms, steps) => {
        const first = grantTestConsent({ ...terms, lifetime: 10_000_000 })
        const line = [first.claims]
        let now = NOW
        for (const { terms: asked, after, honest } of steps) {
          now += after
          const before = line[0] as ConsentClaims
          const limit = termsFromClaims(before)
          const next = honest ? { ...within(limit, asked), maxRenewals: before.maxRenewals - 1 } : asked
          const renew = () =>
            renewConsent(
              volunteer,
              before,
              line.map(({ id }) => id),
              { id: randomTokenId(), now, terms: next },
            )
          const code = thrownErrorCode(renew)
          const isWider = wider({ ...limit, maxRenewals: before.maxRenewals - 1 }, next).length > 0
          expect(code).toBe(
            before.maxRenewals < 1 ? 'consent/renewals' : isWider ? 'consent/widened' : undefined,
          )
          if (code !== undefined) continue
          const { claims, certificate } = renew()
          expect(claims.expires).toBeLessThanOrEqual(now + next.lifetime)
          for (const earlier of line) {
            const [old, renewed] = [termsFromClaims(earlier), termsFromClaims(claims)]
            expect(wider({ ...old, lifetime: 0 }, { ...renewed, lifetime: 0 })).toEqual([])
          }
          line.unshift(claims)
          // One certificate revokes the whole chain.
          expect(verifyCertificate(certificate).consents).toEqual([
            expect.any(String),
            ...line.slice(1).map(({ id }) => id),
          ])
        }
        expect(line.length - 1).toBeLessThanOrEqual(first.claims.maxRenewals)
      }),
      { numRuns: 80 },
    )
  })
})
