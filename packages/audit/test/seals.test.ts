import { join } from 'node:path'
import { type AuditEvent, systemRandom as random, silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import {
  computeKeyId,
  createIdentity,
  createKeyRing,
  type KeyRing,
  openKeyStore,
  openSoftwareDeviceKey,
} from '@askee/keys'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { sealLog, verifyLog } from '../src/index.ts'
import { createSampleEvent, type LogFixture, TestLogFolder, tamperWithDatabase } from './support/logs.ts'

const DAY = 24 * 3_600_000
const node = createIdentity(random)
let logs: TestLogFolder
beforeEach(() => {
  logs = new TestLogFolder()
})
afterEach(() => logs.close())

/** Creates a log with daily key rotation and one event per day. */
async function sealedLog(name: string, days: number, event: (day: number) => AuditEvent = createSampleEvent) {
  const time = new VirtualTime()
  const own = await logs.open(name, time)
  const deviceKey = await openSoftwareDeviceKey({ path: join(logs.directory, `${name}.key`), random })
  const ring = createKeyRing({
    identity: node,
    store: await openKeyStore({ directory: join(logs.directory, `${name}-keys`), deviceKey, random }),
    clock: time,
    // These timers never fire: running the ring's tick for every minute of several days would be slow.
    timers: new VirtualTime(),
    random,
    logger: silentLogger,
    announcer: { announce: async () => {} },
    sealLog: (key, next) => sealLog({ ...own, node: node.id, clock: time }, key, next),
  })
  await ring.start()
  const first = keyOf(ring)
  const pass = async (day: number) => {
    await own.log.append(event(day))
    await time.advance(DAY)
    // Asking for the active key rotates the expired one.
    await ring.signer('audit')
  }
  for (let day = 0; day < days; day++) await pass(day)
  return { ...own, ring, first, pass }
}

function keyOf(ring: KeyRing): string | undefined {
  return ring.keys().find(({ use, state }) => use === 'audit' && state === 'active')?.kid
}

function verified(own: LogFixture, key?: string) {
  return verifyLog({ ...own, origin: node.id }, [], key)
}

describe('log seals', () => {
  it('AUD-1 prove that entries are unchanged to anyone who wrote down the ID of an earlier audit key', async () => {
    const own = await sealedLog('audit', 4)
    await own.log.append(createSampleEvent(4))
    const { findings, seals, sealed } = await verified(own, own.first)
    expect({ findings, seals, size: sealed?.size }).toEqual({ findings: [], seals: 4, size: 4 })
    expect(await verified(own, keyOf(own.ring))).toMatchObject({ found: 0, sealed: { size: 0, at: null } })
    await own.ring.stop()
  })

  it('AUD-1 reveal a log that was rewritten by someone with all current keys', async () => {
    const own = await sealedLog('audit', 3)
    const forged = await sealedLog('forged', 3, (day) => createSampleEvent(day + 100))
    expect((await verified(forged)).found, 'the forged log is self-consistent').toBe(0)
    expect((await verified(forged, own.first)).findings).toMatchObject([{ code: 'audit/unknown-key' }])
    // Now give the forged log the genuine seals.
    const rows = own.database.prepare('SELECT size, statement FROM audit_seals').all() as {
      size: number
      statement: Uint8Array
    }[]
    tamperWithDatabase(forged.database, 'DELETE FROM audit_seals')
    for (const { size, statement } of rows)
      forged.database.prepare('INSERT INTO audit_seals (size, statement) VALUES (?, ?)').run(size, statement)
    const { findings } = await verified(forged, own.first)
    expect(findings[0]).toMatchObject({ code: 'audit/seal', from: 0, to: 0 })
    expect(findings[0]?.text).toContain('are not those that were sealed on')
    for (const { ring } of [own, forged]) await ring.stop()
  })

  it('AUD-1 name the next audit key, so that deleting later seals is detected', async () => {
    const own = await sealedLog('audit', 4)
    const active = keyOf(own.ring)
    expect((await verified(own, own.first)).sealed?.next).toBe(active)
    const named = own.ring.keys().find(({ previous }) => previous === own.first)?.kid as string
    tamperWithDatabase(own.database, 'DELETE FROM audit_seals WHERE number > 1')
    const { found, sealed } = await verified(own, own.first)
    expect([found, sealed?.size, sealed?.next]).toEqual([0, 1, named])
    expect((await verified(own, named)).sealed).toEqual({ size: 0, at: null, next: named })
    await own.ring.stop()
  })

  it('AUD-1 form an unbroken chain even if the node crashes after signing a seal but before storing the next key', async () => {
    const own = await logs.open()
    const [one, lost, two, three] = Array.from({ length: 4 }, () => createIdentity(random))
    const seal = async (key: typeof one, next: typeof one) => {
      await own.log.append(createSampleEvent(0))
      const parts = { ...own, node: node.id, clock: new VirtualTime() }
      sealLog(parts, key!, computeKeyId('audit', next!.publicKey))
    }
    await seal(one, lost)
    await seal(one, two)
    await seal(two, three)
    const { found, sealed } = await verified(own, computeKeyId('audit', one!.publicKey))
    expect([found, sealed?.size]).toEqual([0, 3])
  })

  it('AUD-1 reveal a truncated log even after an audit key was revoked, which breaks the chain of seals', async () => {
    const own = await sealedLog('audit', 2)
    await own.ring.emergency('compromised', ['audit'])
    await own.pass(2)
    expect(await verified(own, own.first)).toMatchObject({ found: 0, seals: 3, sealed: { size: 2 } })
    tamperWithDatabase(
      own.database,
      'DELETE FROM audit_entries WHERE idx = 2; DELETE FROM audit_contents WHERE idx = 2',
    )
    tamperWithDatabase(own.database, 'DELETE FROM audit_nodes WHERE idx = 2 AND level = 0')
    const { findings } = await verified(own)
    expect(findings.map(({ text }) => text)).toContain(
      '3 entries were sealed, the log has 2: its end was cut off',
    )
    await own.ring.stop()
  })
})
