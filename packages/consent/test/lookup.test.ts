import { type NodeId, silentLogger, systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { CONSENT_MIGRATIONS, openDatabase } from '@askee/store'
import { describe, expect, it } from 'vitest'
import {
  createRevocationLookup,
  createRevocationStore,
  inspectToken,
  type VerifiedConsent,
} from '../src/index.ts'
import { signCertificate } from '../src/revocation/certificate.ts'
import { paceRevocationSource } from '../src/revocation/lookup.ts'
import {
  forgeToken,
  grantTestConsent,
  NOW,
  randomTokenId,
  thrownErrorCode,
  unrelatedIdentity,
  volunteer,
} from './support.ts'

/** Sets up a lookup over a fake DHT whose responses the test controls. */
function setUp() {
  const clock = new VirtualTime(NOW)
  const book = createRevocationStore({ database: openDatabase(':memory:', CONSENT_MIGRATIONS), clock })
  const asked: { token: string; answer: (texts: readonly string[]) => void }[] = []
  const find = (token: string) =>
    new Promise<readonly string[]>((resolve) => asked.push({ token, answer: resolve }))
  const lookup = createRevocationLookup({ clock, book, records: { find }, logger: silentLogger })
  const settle = () => new Promise((resolve) => setImmediate(resolve))
  return { clock, book, asked, lookup, settle }
}

/** Creates a token as if the given node had presented it. Any node can make up such tokens. */
function shownBy(node: NodeId, change: Record<string, unknown> = {}): VerifiedConsent {
  return inspectToken(
    forgeToken({ jti: randomTokenId(), sub: node, cnf: { kid: node }, ...change }, unrelatedIdentity),
  )
}

describe('the revocation lookup', () => {
  it('CON-5 finds a valid revocation among invalid DHT records', async () => {
    const { book, asked, lookup, settle } = setUp()
    const own = grantTestConsent()
    const foreign = { id: randomTokenId(), now: NOW, until: NOW + 60_000, consents: [own.claims.id] }
    const over = { id: randomTokenId(), now: NOW - 2000, until: NOW - 1000, consents: [own.claims.id] }
    const junk = ['', 'x', 'a.b.c', 'A'.repeat(9000), own.token, signCertificate(unrelatedIdentity, foreign)]
    const texts = [...junk, signCertificate(volunteer, over), own.certificate, ...junk]
    void lookup.look(inspectToken(own.token))
    await settle()
    asked[0]!.answer(texts)
    await settle()
    expect(thrownErrorCode(() => book.check(inspectToken(own.token)))).toBe('consent/revoked')
  })

  it('CON-5 looks up a token even if another issuer’s token has the same id', async () => {
    const { asked, lookup, settle } = setUp()
    const own = grantTestConsent()
    void lookup.look(shownBy(own.claims.subject, { jti: own.claims.id }))
    void lookup.look(inspectToken(own.token))
    await settle()
    expect(asked.map(({ token }) => token)).toEqual([own.claims.id, own.claims.id])
  })

  it('CON-5 looks up a previously seen token without delay during a flood of new tokens', async () => {
    const { clock, asked, lookup, settle } = setUp()
    const own = grantTestConsent({ lifetime: 3_600_000 })
    void lookup.look(inspectToken(own.token))
    await settle()
    for (const { answer } of asked.splice(0)) answer([])
    await clock.advance(6 * 60_000)
    const one = createIdentity(systemRandom).id
    for (let i = 0; i < 5000; i++) void lookup.look({ ...shownTemplate, id: randomTokenId(), subject: one })
    for (let i = 0; i < 5000; i++) {
      void lookup.look({ ...shownTemplate, id: randomTokenId(), subject: `node ${i}` as NodeId })
    }
    await settle()
    expect(asked).toHaveLength(6)
    // Their lookups never finish, but a permit is still free.
    void lookup.look(inspectToken(own.token))
    await settle()
    expect(asked.map(({ token }) => token)).toContain(own.claims.id)
  })

  it('NET-7 looks up a crowd’s tokens at a bounded rate, and reaches each although others are presented again', async () => {
    const { clock, book } = setUp()
    const found: NodeId[] = []
    const find = async (_: string, subject: NodeId) => {
      found.push(subject)
      return []
    }
    const records = paceRevocationSource(
      { find },
      { clock, timers: clock },
      () => new AbortController().signal,
    )
    const lookup = createRevocationLookup({ clock, book, records, logger: silentLogger })
    const crowd = Array.from({ length: 400 }, (_, i) => ({
      ...shownTemplate,
      subject: `node ${i}` as NodeId,
    }))
    for (let minute = 1; minute <= 40; minute++) {
      for (const consent of crowd) void lookup.look(consent)
      await clock.advance(60_000)
      expect(found.length).toBeLessThanOrEqual(32 + 20 * minute)
    }
    expect(new Set(found).size).toBe(crowd.length)
  })

  it('CON-5 does not let a node with many tokens delay other nodes', async () => {
    const { asked, lookup, settle } = setUp()
    const [busy, quiet] = [createIdentity(systemRandom).id, createIdentity(systemRandom).id]
    for (let i = 0; i < 1000; i++) void lookup.look({ ...shownTemplate, id: randomTokenId(), subject: busy })
    const own = shownBy(quiet)
    void lookup.look(own)
    await settle()
    expect(asked.map(({ token }) => token)).not.toContain(own.id)
    asked[0]!.answer([])
    await settle()
    asked[1]!.answer([])
    await settle()
    expect(asked.slice(6).map(({ token }) => token)).toContain(own.id)
    // All permits are released.
    for (let i = 2; i < asked.length; i++) {
      asked[i]!.answer([])
      await settle()
    }
    expect(asked).toHaveLength(65 + 6)
  })
})

const shownTemplate = shownBy(createIdentity(systemRandom).id)
