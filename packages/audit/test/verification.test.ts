import { systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { afterEach, describe, expect, it } from 'vitest'
import { signCheckpoint, verifyLog } from '../src/index.ts'
import {
  createSampleEvent,
  type LogFixture,
  PURGE_ALL_PROFILE,
  TestLogFolder,
  tamperWithDatabase,
} from './support/logs.ts'

let logs = new TestLogFolder()
afterEach(async () => {
  await logs.close()
  logs = new TestLogFolder()
})
const owner = createIdentity(systemRandom)

function checkpoint({ log, database }: LogFixture): string {
  const note = signCheckpoint(owner, { log: '', size: log.size(), root: log.root(), extensions: [] })
  database.prepare('INSERT INTO audit_checkpoints VALUES (?, ?, ?)').run(log.size(), 0, note)
  return note
}

const verify = (fixture: LogFixture, known: readonly string[] = []) =>
  verifyLog({ ...fixture, origin: owner.id }, known)

/** Creates a log of twenty entries, with signed checkpoints at sizes 8 and 20. */
async function written(name?: string): Promise<LogFixture & { note: string }> {
  const fixture = await logs.open(name)
  for (let i = 0; i < 8; i++) await fixture.log.append(createSampleEvent(i))
  checkpoint(fixture)
  for (let i = 8; i < 20; i++) await fixture.log.append(createSampleEvent(i, 'other'))
  return { ...fixture, note: checkpoint(fixture) }
}

/** Replaces entry 12 and recomputes all hashes, as an attacker with every key could. */
async function rewritten(fixture: LogFixture, name: string): Promise<void> {
  const forged = await logs.open(name)
  for (let i = 0; i < 20; i++) await forged.log.append(createSampleEvent(i === 12 ? 999 : i))
  tamperWithDatabase(
    fixture.database,
    'DELETE FROM audit_entries; DELETE FROM audit_nodes; DELETE FROM audit_contents',
  )
  for (const table of ['audit_entries', 'audit_nodes']) {
    for (const row of forged.database.prepare(`SELECT * FROM ${table}`).all() as object[]) {
      const values = Object.values(row)
      fixture.database.prepare(`INSERT INTO ${table} VALUES (${values.map(() => '?')})`).run(...values)
    }
  }
}

describe('missing event contents', () => {
  const missing = (index: number) =>
    expect.objectContaining({ code: 'audit/content-missing', from: index, to: index })

  it('AUD-2 pass verification only if a purge event lists them', async () => {
    const fixture = await written()
    await fixture.log.append(createSampleEvent(20, 'third'))
    const [purged] = await fixture.retention.purge(PURGE_ALL_PROFILE, 'EU')
    expect(purged).toMatchObject({ count: 21, positions: '0-20' })
    await fixture.log.append(createSampleEvent(22))
    expect(await verify(fixture)).toMatchObject({ findings: [], contents: { purged: 21, readable: 2 } })
    tamperWithDatabase(fixture.database, 'DELETE FROM audit_contents WHERE idx = 22')
    expect(await verify(fixture)).toMatchObject({
      findings: [missing(22)],
      contents: { purged: 21, readable: 1, lost: 1 },
    })
  })

  it('AUD-2 are reported if the purge event that listed them is unreadable too', async () => {
    const fixture = await written()
    const [purged] = await fixture.retention.purge(PURGE_ALL_PROFILE, 'EU')
    tamperWithDatabase(fixture.database, `DELETE FROM audit_contents WHERE idx = ${purged?.receipt.index}`)
    expect((await verify(fixture)).findings).toEqual([
      expect.objectContaining({
        code: 'audit/content-missing',
        from: 20,
        text: expect.stringContaining('always stays'),
      }),
      expect.objectContaining({ code: 'audit/content-missing', from: 0, to: 19 }),
    ])
  })

  it('AUD-2 are reported if their purge or erasure was cancelled', async () => {
    const fixture = await written()
    fixture.database.exec(
      "CREATE TRIGGER stuck BEFORE DELETE ON audit_contents BEGIN SELECT RAISE(ABORT, 'disk full'); END",
    )
    await expect(fixture.retention.purge(PURGE_ALL_PROFILE, 'EU')).rejects.toThrow('disk full')
    expect((await verify(fixture)).findings).toEqual([])
    tamperWithDatabase(fixture.database, 'DELETE FROM audit_contents WHERE idx = 3')
    expect((await verify(fixture)).findings).toEqual([missing(3)])
  })

  const covering = (positions: string, last: number, count: number) => ({
    action: 'audit.purged' as const,
    subject: 'audit-retention',
    outcome: 'done' as const,
    content: { rule: 'x', count, first: 3, last, positions },
  })

  it('AUD-2 are reported if the purge event that lists them is inconsistent or also lists future entries', async () => {
    const fixture = await written()
    await fixture.log.append(covering('3-25', 25, 23))
    await fixture.log.append(covering('3', 3, 2))
    await fixture.log.append(covering('3,4', 4, 2))
    tamperWithDatabase(fixture.database, 'DELETE FROM audit_contents WHERE idx = 3')
    expect((await verify(fixture)).findings).toEqual([
      ...[20, 21, 22].map((from) => expect.objectContaining({ code: 'audit/removal', from, to: from })),
      missing(3),
    ])
  })

  it('AUD-2 are reported despite a purge event if they belong to events about the log itself, such as exports', async () => {
    const fixture = await written()
    await fixture.log.append({ ...createSampleEvent(20), action: 'audit.exported', subject: 'audit-exports' })
    await fixture.log.append({ ...covering('3,20', 20, 2) })
    tamperWithDatabase(fixture.database, 'DELETE FROM audit_contents WHERE idx IN (3, 20)')
    expect((await verify(fixture)).findings).toEqual([missing(20)])
    for (const subject of ['audit-exports', 'audit-retention', 'audit-verifications']) {
      await expect(fixture.retention.erase(subject, 'asked for')).rejects.toMatchObject({
        code: 'audit/custody',
      })
    }
  })

  it('AUD-2 pass verification if they were appended during the erasure of their subject', async () => {
    const fixture = await logs.open()
    await Promise.all(Array.from({ length: 1_100 }, (_, i) => fixture.log.append(createSampleEvent(i))))
    const erasing = fixture.retention.erase('consent-1', 'asked for')
    const late = fixture.log.append(createSampleEvent(1_100))
    const { contents } = await erasing
    expect(contents).toBe(1_102)
    const { index } = await late
    expect(fixture.log.read(index).event).toBe('erased')
    expect(await verify(fixture)).toMatchObject({ findings: [], contents: { erased: 1_102, readable: 3 } })
  })
})

describe('verification', () => {
  it('AUD-1 has no findings for an intact log with erased and purged contents', async () => {
    const fixture = await written()
    await fixture.retention.erase('other', 'asked for')
    expect(await fixture.retention.purge(PURGE_ALL_PROFILE, 'EU')).toMatchObject([
      { count: 8, positions: '0-7' },
    ])
    expect(await verify(fixture, [fixture.note])).toEqual({
      entries: 23,
      checkpoints: 2,
      seals: 0,
      sealed: null,
      contents: { readable: 2, erased: 13, purged: 8, lost: 0 },
      findings: [],
      found: 0,
    })
  })

  it('AUD-1 detects a rewritten log whose checkpoints were signed by another key', async () => {
    const fixture = await logs.open()
    for (let i = 0; i < 8; i++) await fixture.log.append(createSampleEvent(i))
    const stranger = createIdentity(systemRandom)
    const note = signCheckpoint(stranger, { log: '', size: 8, root: fixture.log.root(), extensions: [] })
    fixture.database.prepare('INSERT INTO audit_checkpoints VALUES (?, ?, ?)').run(8, 0, note)
    expect((await verify(fixture)).findings).toMatchObject([{ code: 'audit/checkpoint' }])
  })

  it.each<[string, string, object]>([
    [
      'a changed entry',
      'UPDATE audit_entries SET entry = (SELECT entry FROM audit_entries WHERE idx = 3) WHERE idx = 12',
      { code: 'audit/entry-changed', from: 12, to: 12 },
    ],
    [
      'a removed entry',
      'DELETE FROM audit_entries WHERE idx = 5',
      { code: 'audit/entry-missing', from: 5, to: 5 },
    ],
    [
      'a removed end',
      'DELETE FROM audit_entries WHERE idx > 14',
      { code: 'audit/cut-off', from: 15, to: 19 },
    ],
    [
      'swapped entries',
      `UPDATE audit_entries SET idx = -1 WHERE idx = 9; UPDATE audit_entries SET idx = 9 WHERE idx = 10;
       UPDATE audit_entries SET idx = 10 WHERE idx = -1`,
      { code: 'audit/entry-changed', from: 9, to: 10 },
    ],
    [
      'a changed hash',
      "UPDATE audit_nodes SET hash = x'00' WHERE level = 2 AND idx = 1",
      { code: 'audit/hash-changed', from: 7, to: 7 },
    ],
    [
      'a changed content',
      'UPDATE audit_contents SET sealed = (SELECT sealed FROM audit_contents WHERE idx = 1) WHERE idx = 2',
      { code: 'audit/content-changed', from: 2, to: 2 },
    ],
    [
      'a content that was deleted',
      'DELETE FROM audit_contents WHERE idx = 3',
      { code: 'audit/content-missing', from: 3, to: 3 },
    ],
    [
      'contents that were deleted side by side',
      'DELETE FROM audit_contents WHERE idx IN (3, 5, 6, 7)',
      { code: 'audit/content-missing', from: 5, to: 7 },
    ],
    [
      'contents whose key was destroyed',
      `INSERT INTO vault_erased SELECT kid, 0 FROM vault_keys; DELETE FROM vault_keys`,
      { code: 'audit/content-missing', from: 0, to: 19 },
    ],
    [
      'contents whose key was deleted',
      `DELETE FROM vault_keys WHERE subject = (SELECT subject FROM audit_contents WHERE idx = 0)`,
      { code: 'audit/content-missing', from: 0, to: 7 },
    ],
    [
      'a content that stands under another time',
      'UPDATE audit_contents SET at = 0 WHERE idx = 4',
      { code: 'audit/content-changed', from: 4, to: 4 },
    ],
    [
      'a content of no entry',
      "INSERT INTO audit_contents VALUES (77, 'x', 'a.b', 0, x'00')",
      { code: 'audit/content-foreign', from: 77, to: 77 },
    ],
    [
      'a changed checkpoint',
      "UPDATE audit_checkpoints SET note = replace(note, '20', '21') WHERE size = 20",
      { code: 'audit/checkpoint' },
    ],
  ])('AUD-1 reports the affected entries for %s', async (_, sql, finding) => {
    const fixture = await written()
    tamperWithDatabase(fixture.database, sql)
    expect((await verify(fixture)).findings).toContainEqual(expect.objectContaining(finding))
  })

  it('AUD-1 continues after a missing entry and reports later changes', async () => {
    const fixture = await written()
    tamperWithDatabase(
      fixture.database,
      `DELETE FROM audit_entries WHERE idx = 5; DELETE FROM audit_contents WHERE idx = 15;
       UPDATE audit_checkpoints SET note = 'x' WHERE size = 20`,
    )
    expect((await verify(fixture)).findings.map(({ code, from }) => [code, from])).toEqual([
      ['audit/entry-missing', 5],
      ['audit/checkpoint', 8],
      ['audit/content-missing', 15],
      ['audit/content-foreign', 5],
    ])
  })

  it('AUD-1 detects truncation from the stored hashes, before any checkpoint exists', async () => {
    const fixture = await logs.open()
    for (let i = 0; i < 8; i++) await fixture.log.append(createSampleEvent(i))
    tamperWithDatabase(fixture.database, 'DELETE FROM audit_entries WHERE idx > 4')
    expect((await verify(fixture)).findings).toContainEqual(
      expect.objectContaining({ code: 'audit/cut-off', from: 5, to: 7 }),
    )
  })

  it('AUD-1 lists at most a hundred findings and reports the total', async () => {
    const fixture = await logs.open()
    await Promise.all(Array.from({ length: 300 }, (_, i) => fixture.log.append(createSampleEvent(i))))
    tamperWithDatabase(fixture.database, 'DELETE FROM audit_contents WHERE idx % 2 = 0')
    const { findings, found } = await verify(fixture)
    expect(findings).toHaveLength(100)
    expect(found).toBe(150)
  })

  it('AUD-1 uses earlier checkpoints to detect a log that was rewritten by someone with all keys', async () => {
    const fixture = await written()
    await rewritten(fixture, 'forged')
    expect((await verify(fixture)).findings).toContainEqual(
      expect.objectContaining({ code: 'audit/root-changed', from: 0, to: 7 }),
    )
  })

  it("AUD-1 uses a witness's checkpoint to detect a log that was rewritten and signed again", async () => {
    const fixture = await written()
    await rewritten(fixture, 'forged')
    tamperWithDatabase(fixture.database, 'DELETE FROM audit_checkpoints')
    checkpoint(fixture)
    expect((await verify(fixture)).findings.filter(({ code }) => code !== 'audit/content-missing')).toEqual(
      [],
    )
    expect((await verify(fixture, [fixture.note])).findings).toContainEqual(
      expect.objectContaining({ code: 'audit/root-changed', to: 19 }),
    )
  })
})
