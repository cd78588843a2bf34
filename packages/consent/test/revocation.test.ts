import { randomBytes } from 'node:crypto'
import { deflateSync } from 'node:zlib'
import { VirtualTime } from '@askee/core/testing'
import { CONSENT_MIGRATIONS, openDatabase } from '@askee/store'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  createRevocationStore,
  createTokenVerifier,
  inspectToken,
  type RevocationStore,
} from '../src/index.ts'
import { signCertificate, verifyCertificate } from '../src/revocation/certificate.ts'
import { checkTokenStatus } from '../src/revocation/freshness.ts'
import { signStatusList, verifyStatusList } from '../src/revocation/status-list.ts'
import { createConsentTopicRules, REVOCATION_TOPIC } from '../src/revocation/topic.ts'
import { deriveNarrowerToken } from '../src/testing/index.ts'
import { signJws } from '../src/token/jws.ts'
import {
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

const HOUR = 3_600_000

function book(
  clock = new VirtualTime(NOW),
  database = openDatabase(':memory:', CONSENT_MIGRATIONS),
): RevocationStore {
  return createRevocationStore({ database, clock })
}

async function refusal(promise: Promise<unknown>): Promise<string | undefined> {
  return promise.then(
    () => undefined,
    (error: { code?: string }) => error.code ?? String(error),
  )
}

describe('revocation certificate', () => {
  it('CON-5 revokes only its own issuer’s tokens', () => {
    const own = grantTestConsent()
    const other = grantTestConsent()
    const known = book()
    const heard: string[][] = []
    known.onRevoked(({ tokens }) => heard.push(tokens.map((token) => token.id)))
    known.check(inspectToken(own.token))
    expect(known.take(own.certificate)).toBe('new')
    expect(known.take(own.certificate)).toBe('known')
    expect(heard).toEqual([[own.claims.id]])
    expect(thrownErrorCode(() => known.check(inspectToken(own.token)))).toBe('consent/revoked')
    expect(thrownErrorCode(() => known.check(inspectToken(other.token)))).toBeUndefined()
    const foreign = { id: randomTokenId(), now: NOW, until: NOW + HOUR, consents: [other.claims.id] }
    known.take(signCertificate(unrelatedIdentity, foreign))
    expect(thrownErrorCode(() => known.check(inspectToken(other.token)))).toBeUndefined()
    expect(own.claims.revocation).toMatch(/^[0-9a-f]{64}$/)
  })

  it('CON-5 revokes derived tokens together with their parent, whether it names the parent’s id or a higher epoch', () => {
    const parent = grantTestConsent()
    const draft = { id: randomTokenId(), now: NOW, choices: {}, status: parent.claims.status }
    const child = deriveNarrowerToken(nodeIdentity, parent.token, draft)
    const known = book()
    const dead: string[] = []
    known.onRevoked(({ tokens }) => dead.push(...tokens.map((token) => token.id)))
    known.check(inspectToken(child.token))
    known.take(parent.certificate)
    expect(dead).toContain(child.claims.id)
    expect(thrownErrorCode(() => known.check(inspectToken(child.token)))).toBe('consent/revoked')
    const other = grantTestConsent()
    known.check(inspectToken(other.token))
    known.take(signCertificate(volunteer, { id: randomTokenId(), now: NOW, until: NOW + HOUR, minEpoch: 1 }))
    expect(dead).toContain(other.claims.id)
    expect(thrownErrorCode(() => known.check(inspectToken(other.token)))).toBe('consent/revoked')
    // A lower epoch that arrives later undoes nothing.
    expect(
      known.take(
        signCertificate(volunteer, { id: randomTokenId(), now: NOW, until: NOW + HOUR, minEpoch: 1 }),
      ),
    ).toBe('known')
  })

  it('CON-5 stays in effect across a restart until it expires', async () => {
    const clock = new VirtualTime(NOW)
    const database = openDatabase(':memory:', CONSENT_MIGRATIONS)
    const own = grantTestConsent()
    book(clock, database).take(own.certificate)
    expect(thrownErrorCode(() => book(clock, database).check(inspectToken(own.token)))).toBe(
      'consent/revoked',
    )
    await clock.advance(SAMPLE_CONSENT_TERMS.lifetime)
    expect(book(clock).take(own.certificate)).toBe('over')
  })

  it('CON-5 is refused when malformed', () => {
    const { token, certificate } = grantTestConsent()
    const base = { ver: 1, jti: randomTokenId(), iss: volunteer.id, iat: 1, exp: 2e9 }
    const sign = (change: object): string =>
      signJws(volunteer, 'consent-revocation+jwt', { ...base, ...change })
    const table: readonly [string, string, string][] = [
      ['a token', token, 'consent/type'],
      ['nothing revoked', sign({}), 'consent/malformed'],
      ['tokens and an epoch', sign({ revokes: [randomTokenId()], min_epoch: 1 }), 'consent/malformed'],
      ['too many tokens', sign({ revokes: Array.from({ length: 33 }, randomTokenId) }), 'consent/malformed'],
      ['epoch nought', sign({ min_epoch: 0 }), 'consent/malformed'],
      ['a later version', sign({ ver: 2, min_epoch: 1 }), 'consent/version'],
      ['cut', certificate.slice(0, -4), 'consent/signature'],
      ['huge', `${certificate}${'A'.repeat(5000)}`, 'consent/malformed'],
    ]
    for (const [what, text, code] of table)
      expect([what, thrownErrorCode(() => verifyCertificate(text))]).toEqual([what, code])
  })

  it('NET-3 is gossiped only if it is valid, unexpired and not dated in the future', async () => {
    const clock = new VirtualTime(NOW)
    const rules = createConsentTopicRules(clock).get(REVOCATION_TOPIC)
    const verdict = async (text: string | Uint8Array): Promise<string> => {
      try {
        return await (rules?.validate({ from: nodeIdentity.id, body: Buffer.from(text) }) ?? 'none')
      } catch {
        return 'reject'
      }
    }
    expect(rules?.authorRatePerSecond).toBeGreaterThan(0)
    expect(await verdict(grantTestConsent().certificate)).toBe('accept')
    expect(await verdict(grantTestConsent().token)).toBe('reject')
    expect(await verdict(randomBytes(300))).toBe('reject')
    expect(await verdict(grantTestConsent({}, NOW - SAMPLE_CONSENT_TERMS.lifetime).certificate)).toBe(
      'ignore',
    )
    expect(await verdict(grantTestConsent({}, NOW + HOUR).certificate)).toBe('ignore')
  })
})

describe('status list', () => {
  const uri = 'askee://list'
  const list = (statuses: [number, 'invalid' | 'suspended'][], now = NOW): string =>
    signStatusList(volunteer, { uri, now, lifetime: 24 * HOUR, entries: 4096, statuses: new Map(statuses) })

  it('CON-5 round-trips every status within the size limit of a DHT record', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(fc.integer({ min: 0, max: 4095 }), { maxLength: 300 }), (places) => {
        const marks = places.map((place, i): [number, 'invalid' | 'suspended'] => [
          place,
          i % 3 === 0 ? 'suspended' : 'invalid',
        ])
        const text = list(marks)
        expect(text.length).toBeLessThan(6144)
        const read = verifyStatusList(text, { uri, issuer: volunteer.id }, NOW)
        const told = new Map(marks)
        for (let i = 0; i < 4096; i++) expect(read.at(i)).toBe(told.get(i) ?? 'valid')
      }),
      { numRuns: 20 },
    )
  })

  it('CON-5 decodes the example in the IETF draft, least significant bit first', () => {
    // draft-ietf-oauth-status-list, section 4: statuses 1,0,0,1,1,1,0,1,1,1,0,0,0,1,0,1 with one bit each are B9 A3.
    const lst = deflateSync(Uint8Array.of(0xb9, 0xa3)).toString('base64url')
    const payload = {
      iss: volunteer.id,
      sub: uri,
      iat: NOW / 1000,
      exp: NOW / 1000 + 60,
      ttl: 30,
      status_list: { bits: 1, lst },
    }
    const read = verifyStatusList(
      signJws(volunteer, 'statuslist+jwt', payload),
      { uri, issuer: volunteer.id },
      NOW,
    )
    const statuses = Array.from({ length: 16 }, (_, i) => (read.at(i) === 'invalid' ? 1 : 0))
    expect(statuses).toEqual([1, 0, 0, 1, 1, 1, 0, 1, 1, 1, 0, 0, 0, 1, 0, 1])
  })

  it('CON-5 refuses a decompression bomb, a wrong issuer, an expired list or an index out of range', () => {
    const bomb = deflateSync(new Uint8Array(2 * 1024 * 1024)).toString('base64url')
    const payload = {
      iss: volunteer.id,
      sub: uri,
      iat: 1,
      exp: 2e9,
      ttl: 30,
      status_list: { bits: 1, lst: bomb },
    }
    const parties = { uri, issuer: volunteer.id }
    const read = (text: string, want = parties, now = NOW) =>
      thrownErrorCode(() => verifyStatusList(text, want, now).at(4096))
    expect(read(signJws(volunteer, 'statuslist+jwt', payload))).toBe('consent/malformed')
    expect(read(list([]), { ...parties, issuer: unrelatedIdentity.id })).toBe('consent/issuer')
    expect(read(list([]), { ...parties, uri: 'askee://other' })).toBe('consent/subject')
    expect(read(list([]), parties, NOW + 25 * HOUR)).toBe('consent/expired')
    expect(read(grantTestConsent().token)).toBe('consent/type')
    expect(read(list([]))).toBe('consent/malformed')
  })
})

describe('the verifier', () => {
  const uri = grantTestConsent().claims.status.list
  const long = { lifetime: 100 * HOUR }

  function setUp(fetched: () => string | undefined, data: readonly ('task' | 'personal')[] = ['task']) {
    const clock = new VirtualTime(NOW)
    const { token, certificate, claims } = grantTestConsent({ ...long, data })
    const revocations = book(clock)
    let asked = 0
    const statuses = {
      fetch: async () => {
        asked++
        return fetched()
      },
    }
    const verify = createTokenVerifier({ clock, revocations, statuses })
    return {
      clock,
      token,
      certificate,
      claims,
      revocations,
      verify: () => refusal(verify(token, expectedParties)),
      asked: () => asked,
    }
  }
  const listAt = (now: number, statuses: [number, 'invalid' | 'suspended'][] = []): string =>
    signStatusList(volunteer, { uri, now, lifetime: 200 * HOUR, entries: 4096, statuses: new Map(statuses) })

  it('CON-4 refuses a token that is known to be revoked', async () => {
    const { verify, revocations, certificate } = setUp(() => undefined)
    expect(await verify()).toBeUndefined()
    revocations.take(certificate)
    expect(await verify()).toBe('consent/revoked')
  })

  it('CON-5 accepts a token for non-personal data for at most a day without a fresh status list', async () => {
    const { verify, clock } = setUp(() => undefined)
    await clock.advance(23 * HOUR)
    expect(await verify()).toBeUndefined()
    await clock.advance(2 * HOUR)
    expect(await verify()).toBe('consent/stale')
  })

  it('CON-5 refuses a token for personal data after minutes without a fresh status list', async () => {
    let list: string | undefined
    const { verify, clock } = setUp(() => list, ['task', 'personal'])
    await clock.advance(4 * 60_000)
    expect(await verify()).toBeUndefined()
    await clock.advance(2 * 60_000)
    expect(await verify()).toBe('consent/stale')
    list = listAt(clock.now())
    await clock.advance(11_000)
    expect(await verify()).toBeUndefined()
  })

  it('CON-5 learns of a missed revocation from the status list, without needless fetches', async () => {
    let list = listAt(NOW)
    const { verify, clock, asked } = setUp(() => list)
    expect(await verify()).toBeUndefined()
    expect(asked()).toBe(0)
    await clock.advance(13 * HOUR)
    list = listAt(clock.now())
    expect(await verify()).toBeUndefined()
    expect(await verify()).toBeUndefined()
    expect(asked()).toBe(1)
    await clock.advance(13 * HOUR)
    list = listAt(clock.now(), [[7, 'invalid']])
    expect(await verify()).toBe('consent/revoked')
    // A replayed older list undoes nothing.
    list = listAt(NOW + HOUR)
    await clock.advance(13 * HOUR)
    expect(await verify()).toBe('consent/revoked')
    await clock.advance(11_000)
    list = listAt(clock.now(), [[7, 'suspended']])
    expect(await verify()).toBe('consent/suspended')
  })

  it('CON-5 refuses a token for personal data unless a valid, recent status list confirms it', async () => {
    const sources: readonly [what: string, list: (now: number) => string | undefined][] = [
      ['none', () => undefined],
      ['one of its beginning', () => listAt(NOW)],
      ['one that is too old', (now) => listAt(now - 6 * 60_000)],
      ['one of another issuer', (now) => signed(now, { issuer: unrelatedIdentity })],
      ['one of another place', (now) => signed(now, { uri: 'askee://elsewhere' })],
      ['one that is over', (now) => signed(now, { lifetime: 1000, ago: 60_000 })],
      ['no list', () => 'a.b.c'],
      [
        'an error',
        () => {
          throw new Error('unreachable')
        },
      ],
    ]
    const signed = (
      now: number,
      { issuer = volunteer, uri: at = uri, lifetime = 200 * HOUR, ago = 0 } = {},
    ): string =>
      signStatusList(issuer, { uri: at, now: now - ago, lifetime, entries: 4096, statuses: new Map() })
    for (const [what, list] of sources) {
      const { verify, clock } = setUp(() => list(clock.now()), ['personal'])
      await clock.advance(6 * 60_000)
      expect([what, await verify()]).toEqual([what, 'consent/stale'])
      await clock.advance(100 * HOUR)
      expect([what, await verify()]).toEqual([what, 'consent/expired'])
    }
    const { verify, clock } = setUp(() => signed(clock.now()), ['personal'])
    await clock.advance(6 * 60_000)
    expect(await verify()).toBeUndefined()
  })

  it('CON-5 refuses a token as stale exactly when its last confirmation is older than its data category allows', async () => {
    const MINUTE = 60_000
    const ages = fc.record({
      issued: fc.integer({ min: 0, max: 3000 }),
      listed: fc.option(fc.integer({ min: 0, max: 3000 })),
      data: fc.subarray(['task', 'machine', 'personal'] as const),
    })
    const { claims } = grantTestConsent()
    await fc.assert(
      fc.property(ages, ({ issued, listed, data }) => {
        const now = NOW + 10_000 * MINUTE
        const list =
          listed === null
            ? undefined
            : verifyStatusList(listAt(now - listed * MINUTE), { uri, issuer: volunteer.id }, now)
        const token = { ...claims, data, issuedAt: now - issued * MINUTE }
        const age = Math.min(issued, listed ?? issued)
        const allowed = data.includes('personal') ? 5 : 24 * 60
        expect(thrownErrorCode(() => checkTokenStatus(token, list, now))).toBe(
          age > allowed ? 'consent/stale' : undefined,
        )
      }),
      { numRuns: 100 },
    )
  })

  it('CON-5 keeps an issuer’s highest epoch across restarts, in whatever order the certificates arrive', async () => {
    const told = fc.array(fc.tuple(fc.integer({ min: 1, max: 5 }), fc.boolean()), {
      minLength: 1,
      maxLength: 6,
    })
    const tokens = Array.from({ length: 7 }, (_, epoch) => inspectToken(forgeToken({ epoch })))
    const strangers = inspectToken(forgeToken({ epoch: 0 }, unrelatedIdentity))
    const certificates = Array.from({ length: 6 }, (_, minEpoch) =>
      signCertificate(volunteer, {
        id: randomTokenId(),
        now: NOW,
        until: NOW + HOUR,
        minEpoch: Math.max(1, minEpoch),
      }),
    )
    await fc.assert(
      fc.property(told, (epochs) => {
        const database = openDatabase(':memory:', CONSENT_MIGRATIONS)
        let known = book(undefined, database)
        let highest = 0
        for (const [epoch, restarts] of epochs) {
          expect(known.take(certificates[epoch] as string)).toBe(epoch > highest ? 'new' : 'known')
          highest = Math.max(highest, epoch)
          if (restarts) known = book(undefined, database)
          for (const token of tokens) {
            expect(thrownErrorCode(() => known.check(token))).toBe(
              token.epoch < highest ? 'consent/revoked' : undefined,
            )
          }
        }
        expect(thrownErrorCode(() => known.check(strangers))).toBeUndefined()
        database.close()
      }),
      { numRuns: 40 },
    )
  })
})
