import { type AuditEvent, systemRandom } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { listPurges } from '@askee/store'
import * as fc from 'fast-check'
import { afterEach, describe, expect, it } from 'vitest'
import { findRetentionRule } from '../src/compliance/profile.ts'
import {
  COMPLIANCE_PROFILES,
  type ComplianceProfile,
  checkCompliance,
  createRetentionService,
  leafHash,
  listRemovals,
  parseProfile,
  verifyInclusion,
  verifyLog,
} from '../src/index.ts'
import { SUBJECT_KEY, TestLogFolder } from './support/logs.ts'

const origin = createIdentity(systemRandom).id
const DAY = 86_400_000
const profile = (id: string) => COMPLIANCE_PROFILES.get(id) as ComplianceProfile

let logs = new TestLogFolder()
afterEach(async () => {
  await logs.close()
  logs = new TestLogFolder()
})

async function opened(name = 'audit') {
  const clock = new VirtualTime()
  const fixture = await logs.open(name, clock)
  const write = (action: `${string}.${string}`, subject: string, content = {}) =>
    fixture.log.append({ action, subject, outcome: 'done', content })
  const check = (id: string, region: 'EU' | 'US' = 'EU') =>
    checkCompliance(fixture, profile(id), { now: clock.now(), region })
  return { ...fixture, clock, write, check }
}

describe('compliance rules', () => {
  const [sound] = [...COMPLIANCE_PROFILES.values()] as [ComplianceProfile]
  const rule = sound.retention[1]
  it.each<[string, object]>([
    ['no rules', { retention: [] }],
    ['a negative retention', { retention: [{ ...rule, leastDays: -1 }] }],
    ['a minimum above the maximum', { retention: [{ ...rule, leastDays: 91 }] }],
    ['an unknown region', { retention: [{ ...rule, regions: ['EUROPE'] }] }],
    ['an invalid action', { retention: [{ ...rule, actions: ['everything'] }] }],
    ['a purge of the chain of custody', { retention: [{ ...rule, regions: 'all', actions: ['*'] }] }],
    ['evidence of an unknown kind', { evidence: [{ kind: 'sometimes', name: 'x', source: 'x' }] }],
    ['an unknown field', { exceptions: ['all'] }],
  ])('AUD-2 are rejected with %s', (_, change) => {
    expect(() => parseProfile({ ...sound, ...change })).toThrow(
      expect.objectContaining({ code: 'audit/profile' }),
    )
  })

  it('AUD-2 flag records of machine activity after 90 days in the EU, and after a year elsewhere', async () => {
    const { write, check, clock } = await opened()
    await write('consent.granted', 'c1')
    await write('consent.used', 'c1')
    await write('consent.used', 'c1', { region: 'US' })
    await clock.advance(90 * DAY)
    expect(await check('gdpr')).toEqual([])
    await clock.advance(1)
    const late = { code: 'compliance/kept-too-long', rule: 'sessions-eu', count: 1, first: 1, last: 1 }
    expect(await check('gdpr')).toMatchObject([late])
    expect(await check('gdpr', 'US')).toEqual([])
    await clock.advance(275 * DAY)
    expect(await check('gdpr')).toMatchObject([late, { rule: 'sessions', first: 2, last: 2 }])
    expect((await check('hipaa')).filter(({ rule }) => rule === 'documentation')).toEqual([])
  })

  it('AUD-2 flag a consent that was used without a logged grant', async () => {
    const { write, check } = await opened()
    await write('consent.granted', 'c1')
    await write('consent.used', 'c1')
    await write('consent.used', 'c2')
    await write('consent.granted', 'c2')
    for (const id of COMPLIANCE_PROFILES.keys()) {
      expect(await check(id)).toMatchObject([{ code: 'compliance/evidence-missing', count: 1, first: 2 }])
    }
  })

  it('AUD-2 flag a log that was not verified or cosigned in time', async () => {
    const { write, check, clock, database } = await opened()
    await write('consent.granted', 'c1')
    await clock.advance(31 * DAY)
    expect((await check('soc2')).map(({ rule }) => rule)).toEqual(['evaluation', 'integrity'])
    await write('audit.verified', 'system')
    expect(await check('soc2')).toMatchObject([{ rule: 'integrity', first: 0, last: 0 }])
    database.prepare("INSERT INTO audit_cosignatures VALUES (1, 'somebody', 'line')").run()
    expect(await check('soc2')).toEqual([])
  })
})

describe('retention', () => {
  it('AUD-2 purges only expired event contents, and leaves the Merkle tree intact', async () => {
    const { write, check, clock, database, retention, log, vault, timers } = await opened()
    await write('consent.granted', 'c1')
    for (let i = 0; i < 3; i++) await write('consent.used', 'c1')
    await write('consent.used', 'c2')
    const root = log.root()
    const proof = log.prove(2)
    await clock.advance(91 * DAY)
    await write('consent.used', 'c1')

    const [purged, ...more] = await retention.purge(profile('gdpr'), 'EU')
    expect(more).toEqual([])
    const expected = { rule: 'gdpr/sessions-eu', count: 4, first: 1, last: 4, positions: '1-4' }
    expect(purged).toMatchObject(expected)
    expect(log.read(purged?.receipt.index as number).event).toMatchObject({
      action: 'audit.purged',
      content: expected,
    })
    expect(listPurges(database)).toMatchObject([{ table: 'audit_contents', rows: 4 }])

    expect([0, 1, 4].map((index) => log.read(index).event)).toMatchObject([
      { subject: 'c1' },
      'purged',
      'purged',
    ])
    expect(log.root(5)).toEqual(root)
    expect(verifyInclusion(leafHash(log.prove(2).entry), 2, proof.size, proof.hashes, root)).toBe(true)
    expect(await verifyLog({ database, vault, origin, timers })).toMatchObject({
      findings: [],
      contents: { readable: 3, purged: 4 },
    })
    // Only c2 has no contents left, so only its key is destroyed.
    expect(database.prepare('SELECT count(*) FROM vault_erased').pluck().get()).toBe(1)
    expect(await check('gdpr')).toEqual([])
    expect(await retention.purge(profile('gdpr'), 'EU')).toEqual([])
    expect(await check('soc2')).toContainEqual(
      expect.objectContaining({ code: 'compliance/gone-too-early', count: 4, first: 1, last: 4 }),
    )
  })

  it('AUD-2 logs a cancellation when a purge fails after it was logged', async () => {
    const { write, clock, database, retention, log, timers } = await opened()
    await write('consent.used', 'c1')
    await clock.advance(91 * DAY)
    database.exec('DROP TABLE store_purge_permits')
    await expect(retention.purge(profile('gdpr'), 'EU')).rejects.toThrow('store_purge_permits')
    expect(log.read(0).event).toMatchObject({ subject: 'c1' })
    expect([1, 2].map((index) => log.read(index).entry)).toMatchObject([
      { action: 'audit.purged', outcome: 'done' },
      { action: 'audit.purged', outcome: 'failed' },
    ])
    // The cancelled purge covers nothing and is not resumed.
    expect(await listRemovals({ log, database, timers })).toEqual([])
    expect(await retention.resume()).toBe(false)
    expect(log.read(0).event).toMatchObject({ subject: 'c1' })
  })

  it('AUD-2 purges exactly the contents that exceed their maximum age', async () => {
    let round = 0
    await fc.assert(
      fc.property(
        fc.array(fc.integer({ min: 0, max: 60 }), { minLength: 1, maxLength: 12 }),
        async (gaps) => {
          const { write, clock, retention, log } = await opened(`round-${round++}`)
          for (const gap of gaps) {
            await write('consent.used', 'c1')
            await clock.advance(gap * DAY)
          }
          // The retention clock is one millisecond ahead (see `TestLogFolder`).
          const old = gaps.map((_, i) => clock.now() + 1 - log.read(i).entry.at > 90 * DAY)
          await retention.purge(profile('gdpr'), 'EU')
          expect(gaps.map((_, i) => log.read(i).event === 'purged')).toEqual(old)
        },
      ),
      { numRuns: 15, examples: [[[36, 54]]] },
    )
  })

  it('AUD-2 completes a purge that was logged before a crash', async () => {
    const { write, clock, retention, database, vault, timers, log } = await opened()
    for (let i = 0; i < 3; i++) await write('consent.used', 'c1')
    await write('consent.used', 'c2')
    await clock.advance(91 * DAY)
    // Simulate a crash after the purge event: nothing is deleted and no cancellation is logged.
    await retention.hold('c2', 'case 12/2026')
    database.exec(
      "CREATE TRIGGER crash BEFORE DELETE ON audit_contents BEGIN SELECT RAISE(ABORT, 'crash'); END",
    )
    const crashed = Object.assign(Object.create(log), {
      append: (event: AuditEvent) => {
        if (event.outcome === 'failed') throw new Error('crash')
        return log.append(event)
      },
      read: (index: number) => log.read(index),
    })
    const parts = { log: crashed, clock, database, vault, timers }
    await expect(
      createRetentionService(parts, { subjectKey: SUBJECT_KEY }).purge(profile('gdpr'), 'EU'),
    ).rejects.toThrow()
    database.exec('DROP TRIGGER crash')
    expect(log.read(0).event).toMatchObject({ subject: 'c1' })
    expect(await retention.resume()).toBe(true)
    expect([0, 1, 2, 3].map((index) => typeof log.read(index).event)).toEqual([
      ...['string', 'string', 'string', 'object'],
    ])
    expect(await retention.resume()).toBe(false)
  })

  it('AUD-2 completes an erasure that a crash interrupted, but keeps events logged after the completion', async () => {
    const { write, clock, retention, database, vault, timers, log } = await opened()
    await write('consent.granted', 'c1')
    await write('consent.granted', 'c2')
    const broken = Object.assign(Object.create(vault), {
      erase: () => {
        throw new Error('crash')
      },
      has: () => false,
    })
    const parts = { log, clock, database, vault: broken, timers }
    await expect(
      createRetentionService(parts, { subjectKey: SUBJECT_KEY }).erase('c1', 'asked for'),
    ).rejects.toThrow('crash')
    expect(log.read(0).event).toMatchObject({ subject: 'c1' })
    await write('consent.used', 'c1')
    expect(await listRemovals({ log, database, timers })).toMatchObject([{ count: 2, left: 2 }])
    expect(await retention.resume()).toBe(true)
    expect([0, 1, 4].map((index) => log.read(index).event)).toMatchObject([
      'erased',
      { subject: 'c2' },
      'erased',
    ])
    expect((await verifyLog({ database, vault, origin, timers })).findings).toEqual([])

    await write('consent.granted', 'c1')
    const restarted = createRetentionService(
      { log, clock, database, vault, timers },
      { subjectKey: SUBJECT_KEY },
    )
    expect(await restarted.resume()).toBe(false)
    expect(log.read(log.size() - 1).event).toMatchObject({ subject: 'c1' })
    expect((await verifyLog({ database, vault, origin, timers })).findings).toEqual([])
  })

  it('AUD-2 completes an interrupted purge or erasure before it starts another', async () => {
    const { write, clock, database, vault, timers, log } = await opened()
    await write('consent.granted', 'c1')
    await write('consent.granted', 'c2')
    let broken = 3
    const failing = Object.assign(Object.create(vault), {
      erase: (tag: string) => {
        if (broken-- > 0) throw new Error('the disk')
        return vault.erase(tag)
      },
      has: () => false,
    })
    const restart = () =>
      createRetentionService({ log, clock, database, vault: failing, timers }, { subjectKey: SUBJECT_KEY })
    await expect(restart().erase('c1', 'asked for')).rejects.toThrow('the disk')
    const retention = restart()
    await expect(retention.resume()).rejects.toThrow('the disk')
    await expect(retention.erase('c2', 'asked for')).rejects.toThrow('the disk')
    expect(typeof log.read(1).event).toBe('object')
    await retention.erase('c2', 'asked for')
    expect([0, 1].map((index) => log.read(index).event)).toEqual(['erased', 'erased'])
    expect((await verifyLog({ database, vault, origin, timers })).findings).toEqual([])
    expect((await listRemovals({ log, database, timers })).every(({ left }) => left === 0)).toBe(true)
  })

  it('AUD-2 keeps the record of an earlier erasure valid when a later erasure is cancelled', async () => {
    const { write, clock, retention, database, vault, timers, log } = await opened()
    await write('consent.granted', 'c1')
    await retention.erase('c1', 'asked for')
    await write('consent.granted', 'c1')
    const failing = Object.assign(Object.create(vault), {
      erase: () => {
        throw new Error('the disk')
      },
      has: (tag: string) => vault.has(tag),
    })
    const parts = { log, clock, database, vault: failing, timers }
    await expect(
      createRetentionService(parts, { subjectKey: SUBJECT_KEY }).erase('c1', 'asked again'),
    ).rejects.toThrow('the disk')
    const { findings, contents } = await verifyLog({ database, vault, origin, timers })
    expect([findings, contents.erased, contents.lost]).toEqual([[], 2, 0])
  })

  it('AUD-2 neither purges nor erases a subject under legal hold until the hold is released', async () => {
    const { write, check, clock, retention, log } = await opened()
    await write('consent.granted', 'c1')
    await write('consent.used', 'c1')
    const { hold } = await retention.hold('c1', 'case 12/2026')
    await clock.advance(400 * DAY)
    const fixture = expect.objectContaining({ code: 'audit/legal-hold' })
    await expect(retention.erase('c1', 'the person asked')).rejects.toThrow(fixture)
    expect(await retention.purge(profile('gdpr'), 'EU')).toEqual([])
    expect(await check('gdpr')).toEqual([])
    expect(log.read(1).event).toMatchObject({ subject: 'c1' })
    expect(log.read(3)).toMatchObject({ entry: { action: 'erasure.requested', outcome: 'refused' } })

    await retention.release('c1', hold, 'the case is closed')
    await expect(retention.release('c1', hold, 'again')).rejects.toMatchObject({ code: 'audit/not-held' })
    await clock.advance(31 * DAY)
    expect((await check('gdpr')).map(({ code }) => code)).toEqual([
      'compliance/kept-too-long',
      'compliance/erasure-overdue',
    ])
    expect(await retention.purge(profile('gdpr'), 'EU')).toMatchObject([{ count: 1, first: 1 }])
    await retention.erase('c1', 'the person asked')
    expect(await check('gdpr')).toEqual([])
  })

  it('AUD-2 erases a subject by destroying its key, and logs the request and the erasure', async () => {
    const { write, check, retention, log, database, vault, timers } = await opened()
    await write('consent.granted', 'c1')
    await write('consent.granted', 'c2')
    const { contents, receipt } = await retention.erase('c1', 'the person asked')
    expect(contents).toBe(2)
    expect([0, 1, 2].map((index) => log.read(index).event)).toMatchObject([
      'erased',
      { subject: 'c2' },
      'erased',
    ])
    const done = log.read(receipt.index)
    expect(done).toMatchObject({
      entry: { action: 'audit.erased' },
      event: { content: { request: 2, count: 2, positions: '0,2' } },
    })
    expect(JSON.stringify(done.event)).not.toContain('c1')
    expect((await verifyLog({ database, vault, origin, timers })).findings).toEqual([])
    expect(await check('gdpr')).toEqual([])
    expect(await check('hipaa')).toMatchObject([
      { code: 'compliance/gone-too-early', count: 2, first: 0, last: 2 },
    ])
  })

  it.each<[string, `${string}.${string}`, number]>([
    ['hipaa', 'consent.granted', 2_192],
    ['hipaa', 'key.rotated', 2_192],
    ['soc2', 'consent.used', 365],
    ['gdpr', 'consent.revoked', 365],
  ])(
    'AUD-2 reports under the %s profile a %s event that was removed in less than %i days',
    async (id, action, days) => {
      const { write, check, clock, retention, database } = await opened()
      await write(action, 'c1')
      const none = parseProfile({
        ...{ id: 'none', title: 'x', evidence: [], erasure: null },
        retention: [
          { name: 'own', actions: ['audit.*'], regions: 'all', leastDays: 0, mostDays: null, source: 'x' },
          { name: 'all', actions: ['*'], regions: 'all', leastDays: 0, mostDays: 0, source: 'x' },
        ],
      })
      await clock.advance(1)
      await retention.purge(none, 'EU')
      database.prepare("INSERT INTO audit_cosignatures VALUES (9, 'somebody', 'line')").run()
      const early = async () => (await check(id)).filter(({ code }) => code === 'compliance/gone-too-early')
      await clock.advance(days * DAY - 2)
      expect(await early()).toMatchObject([{ count: 1, first: 0 }])
      await clock.advance(1)
      expect(await early()).toEqual([])
    },
  )

  it.each([...COMPLIANCE_PROFILES.keys()])(
    'AUD-2 gives the %s profile a rule, with its legal source, for every action and region',
    (id) => {
      const { retention, evidence } = profile(id)
      for (const { source } of [...retention, ...evidence]) expect(source).toMatch(/\w/)
      for (const region of ['EU', 'US', 'other'] as const) {
        for (const action of ['consent.used', 'key.rotated', 'audit.purged', 'compute.assigned']) {
          expect(findRetentionRule(profile(id), action, region)).toBeDefined()
        }
      }
    },
  )

  it('AUD-2 rejects a reason that is empty or too long', async () => {
    const { retention } = await opened()
    for (const reason of ['', 'x'.repeat(201)]) {
      await expect(retention.hold('c1', reason)).rejects.toMatchObject({ code: 'audit/reason' })
      await expect(retention.erase('c1', reason)).rejects.toMatchObject({ code: 'audit/reason' })
    }
  })
})
