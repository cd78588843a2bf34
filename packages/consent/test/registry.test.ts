import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { CONSENT_MIGRATIONS, closeWhenSynced, openDatabase } from '@askee/store'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type ConsentTerms, signConsentManifest, verifyConsent, type WorkRequest } from '../src/index.ts'
import { verifyCertificate } from '../src/revocation/certificate.ts'
import { verifyStatusList } from '../src/revocation/status-list.ts'
import { grantForTest, testRegistry } from '../src/testing/index.ts'
import {
  nodeIdentity,
  randomTokenId,
  requester,
  SAMPLE_CONSENT_TERMS,
  thrownErrorCode,
  unrelatedIdentity,
  volunteer,
} from './support.ts'

let directory: string
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'askee-consent-'))
})
afterEach(() => rmSync(directory, { recursive: true }))

function setUp(file = ':memory:', clock = new VirtualTime()) {
  const database = openDatabase(file, CONSENT_MIGRATIONS)
  return { clock, ...testRegistry(nodeIdentity.id, { clock, volunteer, database }) }
}

const question: WorkRequest = {
  requester: requester.id,
  kind: 'scientific-compute',
  purpose: 'counting primes',
  memoryBytes: 64 * 1_048_576,
  durationMs: 3_600_000,
  requesterReputation: 0,
}

function manifestOf(
  change: Partial<ConsentTerms> = {},
  by = requester,
  now = new VirtualTime().now(),
): string {
  const terms = { ...SAMPLE_CONSENT_TERMS, ...change }
  return signConsentManifest(by, {
    id: randomTokenId(),
    now,
    requester: requester.id,
    terms,
    validFor: 3_600_000,
    name: 'Lab',
  })
}

describe('consent registry', () => {
  it('CON-3 turns on audit logging and pausing for the user in every consent, even if the manifest turns them off', () => {
    const { registry } = setUp()
    const wishes = { userActivityYield: false, resourceMonitoring: true, auditLogging: false }
    const permissions = { ...SAMPLE_CONSENT_TERMS.permissions, monitoring: wishes }
    const { id } = registry.invite(manifestOf({ permissions }))
    const review = registry.review(id, {}, 'contained')
    expect(review.text).toContain('While you work: tasks give way to you;')
    expect(review.text).toContain('it logs what it does\n')
    const given = { userActivityYield: true, resourceMonitoring: true, auditLogging: true }
    expect(registry.grant(id, review.textDigest).terms.permissions.monitoring).toEqual(given)
    expect(registry.renew(id, {}).terms.permissions.monitoring).toEqual(given)
  })

  it('CON-1 allows no work without a consent', () => {
    const { registry } = setUp()
    expect(registry.covering(question)).toBeUndefined()
    expect(thrownErrorCode(() => registry.check('00'.repeat(16), question))).toBe('consent/unknown')
  })

  it('CON-1 allows exactly the work that was granted', () => {
    const { registry } = setUp()
    const { id } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    expect(registry.covering(question)?.claims.id).toBe(id)
    const beyond: [Partial<WorkRequest>, string][] = [
      [{ requester: unrelatedIdentity.id }, 'consent/audience'],
      [{ kind: 'ml-training' }, 'consent/kind'],
      [{ purpose: 'mining coins' }, 'consent/purpose'],
      [{ purpose: 'Counting primes' }, 'consent/purpose'],
      [{ memoryBytes: 64 * 1_048_576 + 1 }, 'consent/limits'],
      [{ durationMs: 3_600_001 }, 'consent/limits'],
    ]
    for (const [change, code] of beyond) {
      expect(registry.covering({ ...question, ...change })).toBeUndefined()
      expect(thrownErrorCode(() => registry.check(id, { ...question, ...change }))).toBe(code)
    }
    // Error messages are logged.
    expect(() => registry.check(id, { ...question, purpose: 'mining coins' })).not.toThrow(/mining|primes/)
  })

  it('CON-1 offers the consent that lasts longest, so that a continued trial takes no further work', () => {
    const { registry } = setUp()
    const ids = [600_000, 3_600_000, 1_200_000].map(
      (lifetime) => grantForTest(registry, requester.id, { ...SAMPLE_CONSENT_TERMS, lifetime }).id,
    )
    expect(registry.covering(question)?.claims.id).toBe(ids[1])
  })

  it('CLI-1 finds a consent by an id prefix only if it is unique and has at least four characters', () => {
    let start = [0xab, 0xcd, 0x11]
    const bytes = (length: number) => Uint8Array.of(...start, ...systemRandom.bytes(length - start.length))
    const random = { ...systemRandom, bytes }
    const { registry } = testRegistry(nodeIdentity.id, { clock: new VirtualTime(), volunteer, random })
    const ids = [0x11, 0x22, 0x33].map((third) => {
      start = [0xab, third === 0x33 ? 0xce : 0xcd, third]
      return grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS).id
    })
    expect(registry.show('abce').id).toBe(ids[2])
    expect(thrownErrorCode(() => registry.show('abc'))).toBe('consent/unknown')
    expect(thrownErrorCode(() => registry.show('abcd'))).toBe('consent/ambiguous')
    expect(() => registry.show('abcd')).toThrow(/2 consents begin with abcd, .*: abcd11\w{6}, abcd22\w{6}$/)
  })

  it('CON-1 refuses work from a requester below the minimum reputation', () => {
    const { registry } = setUp()
    const tasks = { ...SAMPLE_CONSENT_TERMS.permissions.tasks, minReputation: 0.5 }
    grantForTest(registry, requester.id, {
      ...SAMPLE_CONSENT_TERMS,
      permissions: { ...SAMPLE_CONSENT_TERMS.permissions, tasks },
    })
    expect(registry.covering(question)).toBeUndefined()
    expect(registry.covering({ ...question, memoryBytes: 1, requesterReputation: 0.5 })).toBeDefined()
  })

  it('CON-1 stops allowing work the moment the consent ends', async () => {
    const { registry, clock } = setUp()
    const { id } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    await clock.advance(3_599_000)
    expect(registry.covering(question)).toBeDefined()
    await clock.advance(1_000)
    expect(registry.covering(question)).toBeUndefined()
    expect(thrownErrorCode(() => registry.check(id, question))).toBe('consent/expired')
    const ended: string[] = []
    registry.onEnded(({ code }) => ended.push(code))
    registry.sweep()
    expect(ended).toEqual(['consent/expired'])
    expect(registry.show(id).phase).toBe('expired')
  })

  it('CON-3 grants narrowed terms only if the user agrees to the exact text that was shown for them', () => {
    const { registry } = setUp()
    const { id } = registry.invite(manifestOf())
    expect(registry.covering(question)).toBeUndefined()
    expect(thrownErrorCode(() => registry.grant(id, 'ab'.repeat(32)))).toBe('consent/unreviewed')
    const review = registry.review(
      id,
      { ramMbMax: 32, kinds: ['data-processing'], cpuPercentMax: 99 },
      'contained',
    )
    for (const told of [
      requester.id,
      'Lab',
      'counting primes',
      '32 MiB',
      '50 %',
      '1 h',
      'IP address',
      'renew it 3 times',
    ]) {
      expect(review.text).toContain(told)
    }
    expect(review.text).not.toContain('scientific computation')
    expect(thrownErrorCode(() => registry.grant(id, 'ab'.repeat(32)))).toBe('consent/text')
    const { claims, token } = registry.grant(id, review.textDigest)
    expect(claims?.permissions.resources).toEqual({
      ...SAMPLE_CONSENT_TERMS.permissions.resources,
      ramMbMax: 32,
    })
    expect(claims?.textDigest).toBe(review.textDigest)
    expect(registry.covering(question)).toBeUndefined()
    const asked = { ...question, kind: 'data-processing' as const, memoryBytes: 32 * 1_048_576 }
    expect(registry.covering(asked)?.token).toBe(token)
    const parties = { subject: nodeIdentity.id, audience: requester.id, issuer: volunteer.id }
    expect(verifyConsent(token as string, parties, new VirtualTime().now()).id).toBe(id)
  })

  it('CON-3 accepts only terms that the requester or the machine’s owner signed', () => {
    const { registry, clock } = setUp()
    expect(thrownErrorCode(() => registry.invite(manifestOf({}, unrelatedIdentity)))).toBe('consent/issuer')
    expect(thrownErrorCode(() => registry.invite(`${manifestOf()}x`))).toMatch(/^consent\//)
    expect(registry.invite(manifestOf({}, volunteer)).manifest.author).toBe(volunteer.id)
    expect(thrownErrorCode(() => registry.invite(manifestOf({}, requester, clock.now() - 3_600_000)))).toBe(
      'consent/expired',
    )
  })

  it('CON-3 GOV-7 states in the consent text whether this machine enforces the CPU limit', () => {
    const { registry } = setUp()
    const { id } = registry.invite(manifestOf())
    const line = (...processor: ['held' | 'not-held'] | []): string | undefined =>
      registry
        .review(id, {}, 'contained', ...processor)
        .text.split('\n')
        .find((text) => text.startsWith('Processor:'))
    expect(line('held')).toContain('up to 50 % of one processor for each task')
    expect(line('not-held')).toContain('not enforced on this machine')
    expect(line()).toBe(line('not-held'))
  })

  it('CON-3 does not let a name or purpose inject lines into the consent text', () => {
    const { registry } = setUp()
    const { id } = registry.invite(manifestOf({ purposes: ['science\nProcessor:      up to 1 %\u202e'] }))
    const { text } = registry.review(id, {}, 'contained')
    expect(text.split('\n').filter((line) => line.startsWith('Processor:'))).toHaveLength(1)
    expect(text).not.toContain('\u202e')
  })

  it('CON-3 records a refusal and grants nothing', () => {
    const { registry } = setUp()
    const { id } = registry.invite(manifestOf())
    const { textDigest } = registry.review(id, {}, 'contained')
    registry.refuse(id, 'not now')
    expect(thrownErrorCode(() => registry.grant(id, textDigest))).toBe('consent/phase')
    const acts = registry.history.entries(id).map(({ act, outcome }) => `${act} ${outcome}`)
    expect(acts).toEqual(['invited done', 'reviewed done', 'refused done', 'granted refused'])
  })

  it('CON-3 opens a refused manifest again as a new invitation', () => {
    const { registry } = setUp()
    const text = manifestOf()
    registry.refuse(registry.invite(text).id, 'by mistake')
    registry.invite(text)
    expect(registry.list().map(({ phase }) => phase)).toEqual(['refused', 'invited'])
  })

  it('CON-7 records once that the terms were shown, however often the user changes them', () => {
    const { registry } = setUp()
    const { id } = registry.invite(manifestOf())
    for (const ramMbMax of [32, 16, 8]) registry.review(id, { ramMbMax }, 'contained')
    expect(registry.history.entries(id).map(({ act }) => act)).toEqual(['invited', 'reviewed'])
  })

  it('CON-6 infers the choices of a consent that was stored without them', async () => {
    const { registry, database, clock } = setUp()
    const text = manifestOf()
    const { id } = registry.invite(text)
    const choices = { ramMbMax: 32, lifetime: 60_000, maxRenewals: 2 }
    const { terms, textDigest } = registry.review(id, choices, 'contained')
    registry.renew(registry.grant(id, textDigest).id)
    await clock.advance(120_000)
    registry.sweep()
    registry.revoke(registry.reinstate(id).id, 'enough')
    database.exec("UPDATE lives SET state = json_remove(state, '$.decision')")
    const later = testRegistry(nodeIdentity.id, { clock, volunteer, database }).registry
    expect(later.review(later.invite(text).id, {}, 'contained')).toMatchObject({ terms, differences: [] })
  })

  it('CON-3 reopens an invitation that was evicted because too many were open', () => {
    const { registry } = setUp()
    const first = manifestOf()
    const { id } = registry.invite(first)
    for (let i = 0; i < 64; i++) registry.invite(manifestOf())
    expect(registry.show(id).phase).toBe('refused')
    expect(registry.invite(first).phase).toBe('invited')
  })

  it('CON-6 lets a live consent be compared with a new invitation and renewed up to the agreed number of times', async () => {
    const { registry, clock } = setUp()
    const { id, claims } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    const resources = { ...SAMPLE_CONSENT_TERMS.permissions.resources, ramMbMax: 128 }
    const { id: other } = registry.invite(
      manifestOf({ permissions: { ...SAMPLE_CONSENT_TERMS.permissions, resources } }),
    )
    expect(registry.review(other, {}, 'contained').differences).toEqual([
      { field: 'ram_mb_max', before: '64', after: '128', effect: 'wider' },
    ])
    await clock.advance(1_800_000)
    const renewed = registry.renew(id, { ramMbMax: 64, cpuPercentMax: 20 })
    expect(renewed).toMatchObject({ id, phase: 'renewed', live: true })
    expect(renewed.claims?.permissions.resources).toMatchObject({ ramMbMax: 64, cpuPercentMax: 20 })
    expect(renewed.claims?.expires).toBe((claims?.expires ?? 0) + 1_800_000)
    expect(renewed.tokens).toHaveLength(2)
    // Work that cites the first token goes on under the narrower terms of the second.
    expect(thrownErrorCode(() => registry.check(id, question))).toBeUndefined()
    for (let left = 2; left > 0; left--) registry.renew(id)
    expect(thrownErrorCode(() => registry.renew(id))).toBe('consent/renewals')
    await clock.advance(3_600_000)
    expect(thrownErrorCode(() => registry.renew(id))).toBe('consent/phase')
  })

  it('CON-6 refuses a renewal with wider terms, and does not count it against the allowed renewals', () => {
    const { registry } = setUp()
    const before = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    const { id } = before
    const more: Parameters<typeof registry.renew>[1][] = [
      { ramMbMax: 65 },
      { cpuPercentMax: SAMPLE_CONSENT_TERMS.permissions.resources.cpuPercentMax + 1 },
      { kinds: ['ml-training'] },
      { kinds: [...SAMPLE_CONSENT_TERMS.permissions.tasks.kinds, 'ml-training'] },
      { maxDurationHours: SAMPLE_CONSENT_TERMS.permissions.tasks.maxDurationHours + 1 },
      { data: ['personal'] },
      { lifetime: SAMPLE_CONSENT_TERMS.lifetime + 1000 },
      { maxRenewals: SAMPLE_CONSENT_TERMS.maxRenewals },
      { ramMbMax: 65, cpuPercentMax: 1 },
    ]
    for (const wish of more) expect(thrownErrorCode(() => registry.renew(id, wish))).toBe('consent/widened')
    expect(thrownErrorCode(() => registry.renew(id, { kinds: [] }))).toBe('consent/limits')
    expect(registry.show(id)).toMatchObject({ phase: 'granted', tokens: before.tokens, terms: before.terms })
    expect(() => registry.renew(id, { ramMbMax: 4096 })).toThrow(
      /ram_mb_max: expected no more than 64, received 4096/,
    )
    expect(registry.renew(id, { maxRenewals: SAMPLE_CONSENT_TERMS.maxRenewals - 1 }).tokens).toHaveLength(2)
  })

  it('CON-5 closes the gate and notifies listeners before revoke returns', () => {
    const { registry } = setUp()
    const { id, tokens } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    registry.renew(id)
    const heard: string[] = []
    registry.onEnded((ended) =>
      heard.push(
        `${ended.code} ${ended.tokens.length} ${thrownErrorCode(() => registry.check(id, question))}`,
      ),
    )
    registry.onRevoked(({ certificate, requester: whom }) => {
      expect(verifyCertificate(certificate)).toMatchObject({ issuer: volunteer.id, minEpoch: null })
      expect(verifyCertificate(certificate).consents).toContain(tokens[0])
      heard.push(`told for ${whom}`)
    })
    registry.revoke(id, 'no longer')
    expect(heard).toEqual(['consent/revoked 2 consent/revoked', `told for ${requester.id}`])
    expect(thrownErrorCode(() => registry.revoke(id, 'again'))).toBe('consent/phase')
    expect(thrownErrorCode(() => registry.resume(id))).toBe('consent/phase')
    expect(registry.revocations()).toHaveLength(1)
    const { statusIndex } = { statusIndex: registry.show(id).claims?.status.index as number }
    const expected = { uri: registry.statusUri, issuer: volunteer.id }
    expect(verifyStatusList(registry.statusList(), expected, new VirtualTime().now()).at(statusIndex)).toBe(
      'invalid',
    )
    expect(registry.history.entries(id).at(-1)).toMatchObject({
      act: 'revoked',
      content: { reason: 'no longer' },
    })
  })

  it('CON-5 uses a certificate that is still valid when it revokes all consents years after the last grant', () => {
    const { registry, clock } = setUp()
    grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    clock.advance(800 * 24 * 3_600_000)
    const certificates: string[] = []
    registry.onRevoked(({ certificate, tokens }) => tokens.length === 0 && certificates.push(certificate))
    registry.revokeAll('stop')
    const { until } = verifyCertificate(certificates[0] as string)
    expect(until).toBeGreaterThan(clock.now() + 365 * 24 * 3_600_000)
  })

  it('CON-5 signs in advance one revocation certificate per consent and one that revokes all consents', () => {
    const { registry, database } = setUp()
    const { certificate, tokens, claims } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    expect(verifyCertificate(certificate as string).consents).toEqual(tokens)
    expect(verifyCertificate(certificate as string).until).toBe(claims?.expires)
    const held = database.prepare('SELECT certificate FROM own_epoch').pluck().get() as string
    expect(verifyCertificate(held)).toMatchObject({ minEpoch: 1, issuer: volunteer.id })
    const told: string[] = []
    registry.onRevoked((revocation) => told.push(revocation.certificate))
    expect(registry.revokeAll('sold the machine')).toHaveLength(1)
    expect(told).toEqual([certificate, held])
    expect(grantForTest(registry, requester.id).claims?.epoch).toBe(1)
    // After a restart both are published again until their tokens expire.
    const clock = new VirtualTime()
    const again = testRegistry(nodeIdentity.id, { clock, volunteer, database }).registry
    expect(again.revocations().map((revocation) => revocation.certificate)).toEqual([certificate, held])
    expect(again.revocations()[1]).toMatchObject({ requester: null, tokens: [] })
  })

  it('CON-5 publishes a revocation even when the owner’s key is unavailable', () => {
    let isLost = false
    const owner = createIdentity(systemRandom)
    const key = {
      ...owner,
      id: owner.id,
      publicKey: owner.publicKey,
      sign: (message: Uint8Array) => {
        if (isLost) throw new Error('the key is lost')
        return owner.sign(message)
      },
    }
    const { registry } = testRegistry(nodeIdentity.id, { volunteer: key })
    const first = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    registry.renew(first.id)
    const second = grantForTest(registry, unrelatedIdentity.id, SAMPLE_CONSENT_TERMS)
    const told: string[] = []
    registry.onRevoked(({ certificate }) => told.push(certificate))
    isLost = true
    expect(() => grantForTest(registry, requester.id)).toThrow('the key is lost')
    registry.revoke(first.id, 'stolen')
    registry.revokeAll('stolen')
    const certificates = told.map((text) => verifyCertificate(text))
    expect(certificates.map(({ issuer }) => issuer)).toEqual([owner.id, owner.id, owner.id])
    expect(certificates[0]?.consents).toHaveLength(2)
    expect(certificates[1]?.consents).toEqual([second.id])
    expect(certificates[2]?.minEpoch).toBe(1)
    expect(registry.covering(question)).toBeUndefined()
  })

  it('CON-6 renews a consent only before it expires', async () => {
    const { registry, clock } = setUp()
    const { id } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    await clock.advance(SAMPLE_CONSENT_TERMS.lifetime - 1000)
    const renewed = registry.renew(id)
    expect(renewed.claims?.expires).toBe(clock.now() + SAMPLE_CONSENT_TERMS.lifetime)
    await clock.advance(SAMPLE_CONSENT_TERMS.lifetime)
    expect(thrownErrorCode(() => registry.renew(id))).toBe('consent/phase')
    registry.sweep()
    expect(thrownErrorCode(() => registry.renew(id))).toBe('consent/phase')
    expect(grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS).id).not.toBe(id)
    const refused = registry.history.entries(id).filter(({ outcome }) => outcome === 'refused')
    expect(refused.map(({ act, content }) => [act, content.code])).toEqual([
      ['renewed', 'consent/phase'],
      ['renewed', 'consent/phase'],
    ])
  })

  it('CON-1 blocks work while a consent is suspended, and allows it again on resuming', () => {
    const { registry } = setUp()
    const { id } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    const ended: string[] = []
    registry.onEnded(({ code }) => ended.push(code))
    registry.suspend(id, 'a game')
    expect(ended).toEqual(['consent/suspended'])
    expect(thrownErrorCode(() => registry.check(id, question))).toBe('consent/suspended')
    expect(registry.covering(question)).toBeUndefined()
    registry.resume(id)
    expect(registry.covering(question)).toBeDefined()
  })

  it('CON-2 allows no work after a restart under a consent that was revoked or tampered with', async () => {
    const file = join(directory, 'consents.db')
    const { registry, database, clock } = setUp(file)
    const live = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    const damaged = grantForTest(registry, requester.id, { ...SAMPLE_CONSENT_TERMS, purposes: ['another'] })
    const revoked = grantForTest(registry, unrelatedIdentity.id, SAMPLE_CONSENT_TERMS)
    registry.revoke(revoked.id, 'done')
    await registry.history.settled()
    database.prepare('UPDATE tokens SET token = replace(token, ?, ?) WHERE id = ?').run('e', 'f', damaged.id)
    // Tamper with the row of the revoked consent.
    database
      .prepare("UPDATE lives SET state = replace(state, 'revoked', 'granted') WHERE id = ?")
      .run(revoked.id)
    await closeWhenSynced(database)
    const again = setUp(file, clock)
    expect(again.registry.show(live.id)).toMatchObject({ phase: 'granted', live: true })
    expect(again.registry.show(damaged.id)).toMatchObject({ live: false, token: null })
    expect(thrownErrorCode(() => again.registry.check(damaged.id, question))).toBe('consent/unknown')
    expect(again.registry.show(revoked.id).phase).toBe('revoked')
    await closeWhenSynced(again.database)
  })

  it('CON-4 allows no work under a grant that the owner did not sign', async () => {
    const file = join(directory, 'consents.db')
    const { registry, database, clock } = setUp(file)
    const { id } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    await closeWhenSynced(database)
    const other = testRegistry(nodeIdentity.id, {
      clock,
      volunteer: unrelatedIdentity,
      database: openDatabase(file, CONSENT_MIGRATIONS),
    })
    expect(other.registry.show(id).live).toBe(false)
    expect(other.registry.covering(question)).toBeUndefined()
    await closeWhenSynced(other.database)
  })

  it('CON-7 records every event and use of a consent in the history, each with its position in the audit log', async () => {
    const { registry, database } = setUp()
    const { id } = grantForTest(registry, requester.id, SAMPLE_CONSENT_TERMS)
    const use = { campaign: 'c1', purpose: 'counting primes' }
    registry.used(id, use)
    expect(registry.history.entries(id).at(-1)).toMatchObject({
      act: 'used',
      content: { ...use, tasks: 1 },
    })
    for (let i = 0; i < 5; i++) registry.used(id, use)
    registry.renew(id)
    registry.suspend(id, 'x')
    registry.resume(id)
    registry.revoke(id, 'y')
    await registry.history.settled()
    const entries = registry.history.entries(id)
    const acts = entries.map(({ act, content }) => (act === 'used' ? `used ${content.tasks}` : act))
    const tail = ['used 1', 'used 5', 'renewed', 'suspended', 'resumed', 'revoked']
    expect(acts).toEqual(['invited', 'reviewed', 'granted', ...tail])
    expect(entries.map(({ receipt }) => receipt?.index)).toEqual(entries.map((_, i) => i))
    expect(() => database.prepare('DELETE FROM history').run()).toThrow('append-only')
    expect(() => database.prepare("UPDATE history SET act = 'granted'").run()).toThrow('append-only')
  })
})
