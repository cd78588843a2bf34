import { systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { createIdentity, type Identity } from '@askee/keys'
import { CONSENT_MIGRATIONS, type Database, openDatabase } from '@askee/store'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { createRevocationStore, inspectToken, type RevokedToken } from '../src/index.ts'
import { signCertificate } from '../src/revocation/certificate.ts'
import { deriveNarrowerToken } from '../src/testing/index.ts'
import { grantConsent, type SignedConsent } from '../src/token/grant.ts'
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
const SMALL = { tokensOfStrangers: 50, epochsOfStrangers: 10, nodes: 4, tokensOfNode: 6 }

function setUp(clock = new VirtualTime(NOW), database = openDatabase(':memory:', CONSENT_MIGRATIONS)) {
  const open = () => createRevocationStore({ database, clock }, SMALL)
  const book = open()
  const dead: string[] = []
  book.onRevoked(({ tokens }) => dead.push(...tokens.map(({ id }) => id)))
  return { clock, database, book, dead, open }
}

const rows = (database: Database, table: string): number =>
  database.prepare(`SELECT count(*) FROM ${table}`).pluck().get() as number

/** Signs a token with the issuer's key, by default for a new node. */
function tokenOf(issuer: Identity, subject = createIdentity(systemRandom).id, now = NOW): SignedConsent {
  return grantConsent(issuer, {
    id: randomTokenId(),
    now,
    subject,
    audience: expectedParties.audience,
    terms: { ...SAMPLE_CONSENT_TERMS, lifetime: 100 * HOUR },
    textDigest: 'ab'.repeat(32),
    manifest: 'cd'.repeat(32),
    epoch: 0,
    status: { list: 'askee://list', index: 7 },
  })
}

const ending = (issuer: Identity, consents: readonly string[]): string =>
  signCertificate(issuer, { id: randomTokenId(), now: NOW, until: NOW + HOUR, consents })
const raising = (issuer: Identity, minEpoch = 1): string =>
  signCertificate(issuer, { id: randomTokenId(), now: NOW, until: NOW + HOUR, minEpoch })

const strangers = Array.from({ length: 40 }, () => createIdentity(systemRandom))

describe('the revocation store', () => {
  it('CON-5 ignores a revocation that was not signed by the issuer', () => {
    const { book } = setUp()
    const dead: RevokedToken[] = []
    book.onRevoked(({ tokens }) => dead.push(...tokens))
    const own = grantTestConsent()
    const { id, subject } = own.claims
    book.check(inspectToken(own.token))
    book.take(ending(unrelatedIdentity, [id]))
    expect(dead).toEqual([])
    // The same holds if another issuer presents a token with the same id.
    const other = createIdentity(systemRandom).id
    book.check(inspectToken(forgeToken({ jti: id, sub: other, cnf: { kid: other }, epoch: 1 }, strangers[0])))
    book.take(raising(strangers[0] as Identity, 5))
    expect(dead).toEqual([{ id, subject: other }])
    expect(thrownErrorCode(() => book.check(inspectToken(own.token)))).toBeUndefined()
    book.take(own.certificate)
    expect(dead.slice(1)).toEqual([{ id, subject }])
  })

  it('CON-5 reports the revocation of tokens presented before a restart, including derived ones', () => {
    const { open, book } = setUp()
    const parent = grantTestConsent()
    const child = deriveNarrowerToken(nodeIdentity, parent.token, {
      id: randomTokenId(),
      now: NOW,
      choices: {},
      status: parent.claims.status,
    })
    book.check(inspectToken(child.token))
    const again = open()
    const dead: string[] = []
    again.onRevoked(({ tokens }) => dead.push(...tokens.map(({ id }) => id)))
    expect(again.take(parent.certificate)).toBe('new')
    expect(dead).toEqual([child.claims.id])
    expect(again.take(parent.certificate)).toBe('known')
    expect(dead).toHaveLength(1)
  })

  it('CON-5 keeps the revocations of presented tokens during a flood of revocations from unknown issuers', () => {
    const { book, dead, database, open, clock } = setUp()
    const [revoked, below, good] = [
      grantTestConsent(),
      tokenOf(createIdentity(systemRandom)),
      grantTestConsent(),
    ]
    const issuer = createIdentity(systemRandom)
    const raised = tokenOf(issuer)
    for (const { token } of [revoked, below, good, raised]) book.check(inspectToken(token))
    book.take(revoked.certificate)
    book.take(raising(issuer))
    expect(dead).toEqual([revoked.claims.id, raised.claims.id])
    for (const each of strangers) {
      book.take(ending(each, Array.from({ length: 32 }, randomTokenId)))
      book.take(raising(each))
    }
    for (let i = 0; i < 300; i++) book.take(raising(createIdentity(systemRandom)))
    expect(rows(database, 'revocations')).toBeLessThanOrEqual(SMALL.tokensOfStrangers)
    expect(rows(database, 'epochs')).toBeLessThanOrEqual(SMALL.epochsOfStrangers + 1 + 257)
    for (const known of [book, open(), createRevocationStore({ database, clock }, SMALL)]) {
      const verdicts = [revoked, raised, good, below].map(({ token }) =>
        thrownErrorCode(() => known.check(inspectToken(token))),
      )
      expect(verdicts).toEqual(['consent/revoked', 'consent/revoked', undefined, undefined])
      // A new token with an old epoch is refused too.
      expect(thrownErrorCode(() => known.check(inspectToken(tokenOf(issuer).token)))).toBe('consent/revoked')
    }
  })

  it('CON-5 does not let one node’s tokens evict another node’s', async () => {
    const node = fc.nat(7)
    const step = fc.oneof(
      { weight: 4, arbitrary: fc.record({ type: fc.constant('show' as const), node }) },
      fc.record({ type: fc.constant('revoke' as const), node }),
      fc.record({ type: fc.constant('flood' as const), node }),
      fc.record({ type: fc.constant('restart' as const), node }),
    )
    const parties = Array.from({ length: 8 }, (_, i) => strangers[i] as Identity)
    const [real, ...others] = parties as [Identity, ...Identity[]]
    const own = Array.from({ length: 3 }, () => tokenOf(real, real.id))
    const shows = parties.map((each) => Array.from({ length: 10 }, () => tokenOf(each, each.id)))
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), fc.nat(2), (steps, which) => {
        const { database, open } = setUp()
        let book = open()
        for (const { token } of own) book.check(inspectToken(token))
        const victim = own[which] as SignedConsent
        book.take(victim.certificate)
        for (const [i, { type, node }] of steps.entries()) {
          const other = others[node % others.length] as Identity
          const shown = (shows[1 + (node % others.length)] as SignedConsent[])[i % 10] as SignedConsent
          if (type === 'show') thrownErrorCode(() => book.check(inspectToken(shown.token)))
          if (type === 'revoke') book.take(shown.certificate)
          if (type === 'flood') book.take(ending(other, Array.from({ length: 32 }, randomTokenId)))
          if (type === 'restart') book = open()
        }
        for (const { token, claims } of own) {
          const code = claims.id === victim.claims.id ? 'consent/revoked' : undefined
          expect(thrownErrorCode(() => book.check(inspectToken(token)))).toBe(code)
        }
        // Revocations of the valid tokens are still reported.
        const dead: string[] = []
        book.onRevoked(({ tokens }) => dead.push(...tokens.map(({ id }) => id)))
        for (const { certificate } of own) book.take(certificate)
        expect(dead.sort()).toEqual(
          own.map(({ claims }) => claims.id).filter((id) => id !== victim.claims.id),
        )
        expect(rows(database, 'revocations')).toBeLessThanOrEqual(SMALL.tokensOfStrangers)
        expect(rows(database, 'shown_tokens')).toBeLessThanOrEqual(SMALL.nodes * SMALL.tokensOfNode)
        database.close()
      }),
      { numRuns: 15 },
    )
  })

  it('CON-5 evicts a node that has presented no token for a day', async () => {
    const { book, dead, clock } = setUp()
    const all = Array.from({ length: 6 }, () => tokenOf(createIdentity(systemRandom)))
    for (const { token } of all) book.check(inspectToken(token))
    book.take((all[5] as SignedConsent).certificate)
    expect(dead).toEqual([])
    expect(thrownErrorCode(() => book.check(inspectToken((all[5] as SignedConsent).token)))).toBe(
      'consent/revoked',
    )
    await clock.advance(25 * HOUR)
    book.check(inspectToken((all[4] as SignedConsent).token))
    book.take((all[4] as SignedConsent).certificate)
    expect(dead).toEqual([all[4]?.claims.id])
  })

  it('CON-5 uses a database index for lookups', () => {
    const { database } = setUp()
    const queries = [
      'SELECT 1 FROM revocations WHERE issuer = ? AND token = ?',
      'SELECT minimum FROM epochs WHERE issuer = ?',
      'SELECT number, last, revoked FROM shown_tokens WHERE issuer = ? AND token = ?',
      'SELECT DISTINCT t.number, t.token AS id, t.subject FROM shown_links l JOIN shown_tokens t USING (number) WHERE l.issuer = ? AND l.token = ?',
      'SELECT DISTINCT t.number, t.token AS id, t.subject FROM shown_links l JOIN shown_tokens t USING (number) WHERE l.issuer = ? AND l.epoch < ?',
    ]
    for (const query of queries) {
      const steps = database.prepare(`EXPLAIN QUERY PLAN ${query}`).all(...query.match(/\?/g)!.map(() => 'x'))
      const plan = steps.map((step) => (step as { detail: string }).detail)
      expect(plan.filter((detail) => detail.startsWith('SCAN'))).toEqual([])
    }
  })

  it('CON-5 notifies listeners of a revocation even when the disk is full', () => {
    const { book, dead, database } = setUp()
    const own = grantTestConsent()
    book.check(inspectToken(own.token))
    database.pragma('query_only = 1')
    expect(thrownErrorCode(() => book.take(own.certificate))).toContain('readonly database')
    expect(dead).toEqual([own.claims.id])
    // A new token is still checked.
    expect(thrownErrorCode(() => book.check(inspectToken(grantTestConsent().token)))).toBeUndefined()
    database.pragma('query_only = 0')
    expect(book.take(own.certificate)).toBe('new')
    expect(thrownErrorCode(() => book.check(inspectToken(own.token)))).toBe('consent/revoked')
    expect(dead).toHaveLength(2)
  })

  it('CON-5 migrates the database of an earlier version', () => {
    const database = openDatabase(':memory:', CONSENT_MIGRATIONS.slice(0, 3))
    const [own, other] = [grantTestConsent(), grantTestConsent()]
    database
      .prepare('INSERT INTO revocations (issuer, token, until, certificate) VALUES (?, ?, ?, ?)')
      .run(volunteer.id, own.claims.id, NOW + HOUR, own.certificate)
    database.prepare('INSERT INTO epochs VALUES (?, 3, ?)').run(unrelatedIdentity.id, 'x')
    for (const { version, sql } of CONSENT_MIGRATIONS.slice(3)) {
      database.exec(sql ?? '')
      database.pragma(`user_version = ${version}`)
    }
    const book = createRevocationStore({ database, clock: new VirtualTime(NOW) })
    const verdict = (token: string) => thrownErrorCode(() => book.check(inspectToken(token)))
    expect([verdict(own.token), verdict(other.token)]).toEqual(['consent/revoked', undefined])
    expect(verdict(forgeToken({ epoch: 2 }, unrelatedIdentity))).toBe('consent/revoked')
  })
})
