import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { CONSENT_MIGRATIONS, closeWhenSynced, type Database, openDatabase } from '@askee/store'
import { afterAll, describe, expect, it } from 'vitest'
import {
  type ConsentRegistry,
  createConsentInventory,
  createConsentTopicRules,
  createRevocationExchange,
  createRevocationStore,
  inspectToken,
} from '../src/index.ts'
import { signCertificate } from '../src/revocation/certificate.ts'
import { grantForTest, testRegistry } from '../src/testing/index.ts'
import {
  NOW,
  nodeIdentity,
  randomTokenId,
  requester,
  thrownErrorCode,
  unrelatedIdentity,
  volunteer,
} from './support.ts'

const HOUR = 3_600_000
const folder = mkdtempSync(join(tmpdir(), 'askee-put-back-'))
const copies: Database[] = []
afterAll(async () => {
  // Windows cannot delete an open file.
  for (const database of copies) await closeWhenSynced(database)
  rmSync(folder, { recursive: true, force: true })
})
let files = 0

/** Copies a database, and returns a function that opens a fresh copy. */
function copyOf(database: Database): () => Database {
  const path = join(folder, `${files++}.copy`)
  database.exec(`VACUUM INTO '${path}'`)
  return () => {
    const again = join(folder, `${files++}.db`)
    copyFileSync(path, again)
    const copy = openDatabase(again, CONSENT_MIGRATIONS)
    copies.push(copy)
    return copy
  }
}

/** Sets up a node, a backup of its database, and a peer that receives its revocations. */
function setUp() {
  const clock = new VirtualTime(NOW)
  const database = openDatabase(':memory:', CONSENT_MIGRATIONS)
  const { registry } = testRegistry(nodeIdentity.id, { clock, volunteer, database })
  const peer = createRevocationStore({ database: openDatabase(':memory:', CONSENT_MIGRATIONS), clock })
  const hearing = (from: ConsentRegistry) => {
    from.onRevoked(({ certificate }) => peer.take(certificate))
    return from
  }
  hearing(registry)
  let opened = copyOf(database)
  return {
    clock,
    registry,
    copy: () => {
      opened = copyOf(database)
    },
    /** Returns the node after its database has been restored from the backup. */
    putBack: () => {
      const old = opened()
      const again = hearing(testRegistry(nodeIdentity.id, { clock, volunteer, database: old }).registry)
      again.suspendAfterRestore('a test')
      return { again, old }
    },
    verdict: (token: string) => thrownErrorCode(() => peer.check(inspectToken(token))),
  }
}

describe('a consent database restored from a backup', () => {
  it('CON-5 CON-2 issues new tokens that peers do not consider revoked, even after repeated restores', async () => {
    const { clock, registry, copy, putBack, verdict } = setUp()
    const before = grantForTest(registry, requester.id)
    copy()
    for (let i = 0; i < 3; i++) registry.revokeAll('enough')
    expect(verdict(before.token)).toBe('consent/revoked')
    for (let round = 0; round < 3; round++) {
      await clock.advance(10_000)
      const { again } = putBack()
      // A resumed consent is still refused by peers that received its revocation.
      again.resume(before.id)
      expect(verdict(again.show(before.id).token as string)).toBe('consent/revoked')
      expect(verdict(again.renew(before.id).token as string)).toBe('consent/revoked')
      const { token } = grantForTest(again, requester.id, { purposes: [`round ${round}`] })
      expect([round, verdict(token)]).toEqual([round, undefined])
      again.revokeAll('enough again')
      expect(verdict(token)).toBe('consent/revoked')
      expect(verdict(grantForTest(again, requester.id).token)).toBeUndefined()
    }
  })

  it('CON-5 durably suspends all consents without revoking any', () => {
    const { clock, registry, copy, putBack, verdict } = setUp()
    const entries = ['one', 'two'].map((purpose) =>
      grantForTest(registry, requester.id, { purposes: [purpose] }),
    )
    copy()
    const { again, old } = putBack()
    const phases = (of: ConsentRegistry) => of.list().map(({ phase }) => phase)
    expect(phases(again)).toEqual(['suspended', 'suspended'])
    const restarted = testRegistry(nodeIdentity.id, { clock, volunteer, database: old }).registry
    expect(phases(restarted)).toEqual(['suspended', 'suspended'])
    expect(restarted.revocations()).toEqual([])
    for (const { id, token } of entries) {
      restarted.resume(id)
      expect(verdict(token)).toBeUndefined()
    }
    expect(grantForTest(restarted, requester.id).claims?.epoch).toBeGreaterThan(1000)
  })

  it('CON-5 CON-3 keeps expired consents expired when the clock is later set back', async () => {
    const { clock, registry, copy, putBack } = setUp()
    const { id } = grantForTest(registry, requester.id, { lifetime: HOUR })
    copy()
    await clock.advance(2 * HOUR)
    const { old } = putBack()
    const earlier = new VirtualTime(NOW)
    const restarted = testRegistry(nodeIdentity.id, {
      clock: earlier,
      volunteer,
      database: old,
    }).registry
    expect(restarted.show(id)).toMatchObject({ phase: 'expired', live: false })
  })

  it.each(['the note', 'the second consent', 'a page'] as const)(
    'CON-5 completes the suspension on a retry after the write fails at %s',
    async (where) => {
      const clock = new VirtualTime(NOW)
      const path = join(folder, `${files++}.db`)
      const database = openDatabase(path, CONSENT_MIGRATIONS)
      const { registry } = testRegistry(nodeIdentity.id, { clock, volunteer, database })
      const ids = Array.from({ length: 8 }, () => grantForTest(registry, createIdentity(systemRandom).id).id)
      await registry.history.settled()
      const abort = "BEGIN SELECT RAISE (ABORT, 'full'); END"
      if (where === 'the note') {
        database.exec(`CREATE TRIGGER full BEFORE INSERT ON put_back ${abort}`)
      } else if (where === 'the second consent') {
        database.exec(`CREATE TRIGGER full BEFORE UPDATE ON lives WHEN old.id <> '${ids[0]}' ${abort}`)
      } else {
        const pages = database.pragma('page_count', { simple: true }) as number
        database.pragma(`max_page_count = ${pages}`)
      }
      const reason = 'long enough that not all of it fits '.repeat(100)
      const phases = (of: ConsentRegistry) => new Set(ids.map((id) => of.show(id).phase))
      // Twice, to show that a failed attempt does not affect the next.
      for (let i = 0; i < 2; i++) {
        expect(thrownErrorCode(() => registry.suspendAfterRestore(reason))).toBe('consent/not-written')
        expect(phases(registry)).toEqual(new Set(['suspended']))
      }
      if (where === 'a page') database.pragma('max_page_count = 100000')
      else database.exec('DROP TRIGGER full')
      const suspended = registry.suspendAfterRestore(reason).map(({ id }) => id)
      expect(suspended.sort()).toEqual([...ids].sort())
      expect(registry.suspendAfterRestore(reason)).toEqual([])
      await registry.history.settled()
      await closeWhenSynced(database)

      const old = openDatabase(path, CONSENT_MIGRATIONS)
      const again = testRegistry(nodeIdentity.id, { clock, volunteer, database: old }).registry
      expect(phases(again)).toEqual(new Set(['suspended']))
      expect(createConsentInventory(old).areComplete()).toBe(false)
      expect(grantForTest(again, requester.id).claims?.epoch).toBeGreaterThan(1000)
      await closeWhenSynced(old)
    },
  )

  it('CON-5 marks its block inventory as incomplete until the caller declares it complete', () => {
    const { registry, copy, putBack } = setUp()
    grantForTest(registry, requester.id)
    copy()
    const { old } = putBack()
    const holdings = createConsentInventory(old)
    expect(holdings.areComplete()).toBe(false)
    holdings.complete()
    expect(createConsentInventory(old).areComplete()).toBe(true)
  })
})

describe('a revocation missing from a restored database', () => {
  it('CON-5 takes effect again when a peer sends it, provided that the owner signed it', () => {
    const { clock, registry, copy, putBack } = setUp()
    const [one, two] = ['one', 'two'].map((purpose) =>
      grantForTest(registry, requester.id, { purposes: [purpose] }),
    )
    copy()
    const { again, old } = putBack()
    for (const { id } of [one!, two!]) again.resume(id)
    const ended: string[] = []
    const told: string[] = []
    again.onEnded(({ tokens }) => ended.push(...tokens))
    again.onRevoked(({ certificate }) => told.push(certificate))
    const foreign = { id: randomTokenId(), now: NOW, until: NOW + HOUR }
    again.learn(signCertificate(unrelatedIdentity, { ...foreign, consents: [one!.id] }))
    again.learn(signCertificate(unrelatedIdentity, { ...foreign, minEpoch: 9 }))
    const forged = one!.certificate!.split('.')
    expect(thrownErrorCode(() => again.learn([...forged.slice(0, 2), 'AAAA'].join('.')))).toBe(
      'consent/signature',
    )
    expect([ended, told]).toEqual([[], []])

    again.learn(one!.certificate as string)
    again.learn(one!.certificate as string)
    expect([ended, told]).toEqual([[one!.id], [one!.certificate]])
    const all = signCertificate(volunteer, { ...foreign, minEpoch: 2 ** 31 - 5 })
    again.learn(all)
    expect(ended).toEqual([one!.id, two!.id])
    const restarted = testRegistry(nodeIdentity.id, { clock, volunteer, database: old }).registry
    expect(restarted.list().map(({ phase }) => phase)).toEqual(['revoked', 'revoked'])
    expect(restarted.revocations().map(({ certificate }) => certificate)).toContain(all)
    expect(grantForTest(restarted, requester.id).claims?.epoch).toBe(2 ** 31 - 5)
  })

  it('CON-5 is found in the DHT', async () => {
    const clock = new VirtualTime(NOW)
    const network = createMemoryMeshNetwork({ clock, timers: clock })
    const identity = createIdentity(systemRandom)
    const start = async (self: typeof identity.id, registry: ConsentRegistry) => {
      const mesh = network.node(self, { topics: createConsentTopicRules(clock) })
      await mesh.start()
      const book = createRevocationStore({ database: openDatabase(':memory:', CONSENT_MIGRATIONS), clock })
      const exchange = createRevocationExchange({
        mesh,
        clock,
        timers: clock,
        logger: silentLogger,
        registry,
        book,
        statusKey: async () => identity,
      })
      await exchange.start()
      return { mesh, stop: () => exchange.stop().then(() => mesh.stop()) }
    }
    const holder = createIdentity(systemRandom).id
    const other = await start(holder, testRegistry(holder, { clock }).registry)
    const database = openDatabase(':memory:', CONSENT_MIGRATIONS)
    const { registry } = testRegistry(identity.id, { clock, volunteer, database })
    const [one, two] = ['one', 'two'].map((purpose) =>
      grantForTest(registry, requester.id, { purposes: [purpose] }),
    )
    const opened = copyOf(database)
    const first = await start(identity.id, registry)
    registry.revoke(one!.id, 'enough')
    await clock.advance(5000)
    await first.stop()

    const old = opened()
    const again = testRegistry(identity.id, { clock, volunteer, database: old }).registry
    again.suspendAfterRestore('a test')
    const second = await start(identity.id, again)
    await clock.advance(20_000)
    expect([one, two].map((entry) => again.show(entry!.id).phase)).toEqual(['revoked', 'suspended'])
    await second.stop()
    await other.stop()
  })
})
