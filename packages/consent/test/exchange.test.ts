import { type NodeId, silentLogger, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { RunningTime } from '../../core/test/running-time.ts'
import {
  createConsentTopicRules,
  createRevocationExchange,
  createRevocationLookup,
  createRevocationStore,
  createTokenVerifier,
  inspectToken,
} from '../src/index.ts'
import { signCertificate } from '../src/revocation/certificate.ts'
import { grantForTest, testRegistry } from '../src/testing/index.ts'
import { thrownErrorCode } from './support.ts'

const statusKey = async () => createIdentity(systemRandom)
let time: RunningTime
let topics: ReturnType<typeof createConsentTopicRules>
let network: ReturnType<typeof createMemoryMeshNetwork>
const stops: (() => Promise<void>)[] = []
beforeEach(() => {
  time = new RunningTime()
  topics = createConsentTopicRules(time)
  network = createMemoryMeshNetwork({ clock: time, timers: time })
})
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
  time.stop()
})

async function node() {
  const identity = createIdentity(systemRandom)
  const mesh = network.node(identity.id, { topics })
  await mesh.start()
  const { registry, database, volunteer } = testRegistry(identity.id, { clock: time })
  const book = createRevocationStore({ database, clock: time })
  const components = {
    mesh,
    clock: time,
    timers: time,
    logger: silentLogger,
    registry,
    book,
    statusKey,
  }
  const exchange = createRevocationExchange(components)
  await exchange.start()
  stops.push(
    () => mesh.stop(),
    () => exchange.stop(),
  )
  return { id: identity.id, mesh, registry, book, exchange, volunteer }
}

describe('the exchange of revocations', () => {
  it('CON-5 delivers a revocation to every node, with an acknowledgement from the requester', async () => {
    const [worker, requester, ...others] = await Promise.all(Array.from({ length: 8 }, node))
    const { id, token } = grantForTest(worker!.registry, requester!.id)
    worker!.registry.revoke(id, 'a test')
    for (const { book } of [worker!, requester!, ...others]) {
      await time
        .eventually(() => thrownErrorCode(() => book.check(inspectToken(token))))
        .toBe('consent/revoked')
    }
    await time
      .eventually(() => worker!.registry.history.entries(id).find(({ act }) => act === 'told')?.content.node)
      .toBe(requester!.id)
  })

  it('CON-5 delivers a revocation when the requester reconnects', async () => {
    const worker = await node()
    const identity = createIdentity(systemRandom)
    const { id, token } = grantForTest(worker.registry, identity.id)
    worker.registry.revoke(id, 'a test')
    const mesh = network.node(identity.id, { topics })
    await mesh.start()
    const own = testRegistry(identity.id, { clock: time })
    const book = createRevocationStore({ database: own.database, clock: time })
    const components = {
      mesh,
      clock: time,
      timers: time,
      logger: silentLogger,
      registry: own.registry,
      book,
      statusKey,
    }
    const exchange = createRevocationExchange(components)
    await exchange.start()
    stops.push(
      () => mesh.stop(),
      () => exchange.stop(),
    )
    await time
      .eventually(() => thrownErrorCode(() => book.check(inspectToken(token))))
      .toBe('consent/revoked')
  })

  it('CON-5 resumes publishing a revocation after the revoking node restarts', async () => {
    const worker = await node()
    const requester = await node()
    const { id, token } = grantForTest(worker.registry, requester.id)
    await worker.exchange.stop()
    worker.registry.revoke(id, 'while the exchange is down')
    expect(thrownErrorCode(() => requester.book.check(inspectToken(token)))).toBeUndefined()
    await worker.exchange.start()
    await time
      .eventually(() => thrownErrorCode(() => requester.book.check(inspectToken(token))))
      .toBe('consent/revoked')
  })

  it('CON-5 serves the status list by request and through the DHT', async () => {
    const worker = await node()
    const requester = await node()
    const { id, token, claims } = grantForTest(worker.registry, requester.id, {
      data: ['personal'],
      lifetime: 3_600_000,
    })
    const uri = claims?.status.list as string
    const list = await requester.exchange.fetch(uri, worker.id)
    expect(list).toMatch(/^[\w-]+\.[\w-]+\.[\w-]+~[\w-]+\.[\w-]+\.[\w-]+$/)
    // A verifier without gossip, an hour later by its clock.
    const clock = { now: () => time.now() + 600_000, monotonic: () => 0 }
    const verify = createTokenVerifier({ clock, statuses: requester.exchange })
    const parties = { subject: worker.id, audience: requester.id }
    worker.registry.revoke(id, 'a test')
    await expect(verify(token, parties)).rejects.toMatchObject({ code: 'consent/revoked' })
  })

  it('CON-5 does not delay new revocations behind rebroadcasts', async () => {
    const [worker, requester, other] = await Promise.all(Array.from({ length: 3 }, node))
    const tokens: string[] = []
    for (let i = 0; i < 40; i++) {
      const { id, token } = grantForTest(worker!.registry, requester!.id, { purposes: [`purpose ${i}`] })
      tokens.push(token)
      worker!.registry.revoke(id, 'a test')
    }
    const refusing = (): number =>
      tokens.filter(
        (token) => thrownErrorCode(() => other!.book.check(inspectToken(token))) === 'consent/revoked',
      ).length
    await time.eventually(refusing).toBe(40)
    // A new revocation still arrives at once while the first ones are repeated.
    const { id, token } = grantForTest(worker!.registry, requester!.id)
    worker!.registry.revoke(id, 'a test')
    const revoked = time.monotonic()
    await time
      .eventually(() => thrownErrorCode(() => other!.book.check(inspectToken(token))))
      .toBe('consent/revoked')
    expect(time.monotonic() - revoked).toBeLessThan(5000)
  })

  it('CON-5 lets a node that joins later find a revocation in the DHT after the revoking node has left', async () => {
    const [worker, ...others] = await Promise.all(Array.from({ length: 4 }, node))
    const requester = createIdentity(systemRandom).id
    const { id, token } = grantForTest(worker!.registry, requester)
    const renewed = worker!.registry.renew(id).token as string
    const other = grantForTest(worker!.registry, requester, { purposes: ['another'] })
    const recorded = async (name: string) =>
      others[0]!.mesh.getRecord({ namespace: 'consent-revocation', owner: worker!.id, name })
    worker!.registry.revoke(id, 'a test')
    await time.eventually(() => recorded(inspectToken(renewed).id)).toBeDefined()
    await worker!.exchange.stop()
    await worker!.mesh.stop()
    for (const { exchange } of others) await exchange.stop()

    const late = await node()
    const { book } = late
    const parts = { clock: time, book, records: late.exchange, logger: silentLogger }
    // Both tokens of the chain are revoked, but no other token of the same volunteer.
    for (const text of [token, renewed]) {
      expect(thrownErrorCode(() => book.check(inspectToken(text)))).toBe(
        text === token ? undefined : 'consent/revoked',
      )
      await createRevocationLookup(parts).look(inspectToken(text))
      expect(thrownErrorCode(() => book.check(inspectToken(text)))).toBe('consent/revoked')
    }
    await createRevocationLookup(parts).look(inspectToken(other.token))
    expect(thrownErrorCode(() => book.check(inspectToken(other.token)))).toBeUndefined()
  })

  it('CON-5 returns the certificate that revokes all of an owner’s consents, whichever of the owner’s tokens is looked up', async () => {
    const [worker, holder] = await Promise.all(Array.from({ length: 2 }, node))
    const lost = grantForTest(worker!.registry, holder!.id).token
    worker!.registry.revokeAll('sold')
    const key = { namespace: 'consent-revocation', owner: worker!.id, name: 'all' }
    await time.eventually(() => holder!.mesh.getRecord(key)).toBeDefined()
    await worker!.exchange.stop()
    const late = await node()
    const find = async (token: string, subject: NodeId) =>
      (await late.exchange.find(token, subject)).filter((text) => text.includes('.'))
    const texts = await find('0'.repeat(32), worker!.id)
    expect(texts).toHaveLength(1)
    expect(late.book.take(texts[0] as string)).toBe('new')
    expect(thrownErrorCode(() => late.book.check(inspectToken(lost)))).toBe('consent/revoked')
  })

  it('CON-5 CON-4 searches the DHT once per lookup period until it finds a revocation that the token’s issuer signed', async () => {
    const clock = new VirtualTime()
    const { registry, database, volunteer } = testRegistry(createIdentity(systemRandom).id, { clock })
    const subject = registry.statusUri.split('/')[2] as NodeId
    const audience = createIdentity(systemRandom).id
    const { id, token, certificate } = grantForTest(registry, audience)
    const book = createRevocationStore({ database, clock })
    const stranger = createIdentity(systemRandom)
    const lie = signCertificate(stranger, {
      id,
      now: clock.now(),
      until: clock.now() + 60_000,
      consents: [id],
    })
    let found = [lie]
    let looks = 0
    const records = {
      find: async (name: string, of: NodeId) => {
        expect([name, of]).toEqual([id, subject])
        looks++
        return found
      },
    }
    const lookup = createRevocationLookup({ clock, book, records, logger: silentLogger })
    const verify = createTokenVerifier({ clock, revocations: book, lookup })
    const parties = { subject, audience }
    const heard: string[] = []
    book.onRevoked(({ tokens }) => heard.push(...tokens.map((token) => token.id)))
    for (let i = 0; i < 3; i++) expect((await verify(token, parties)).issuer).toBe(volunteer.id)
    await clock.advance(1)
    expect([looks, heard]).toEqual([1, []])
    found = ['no certificate']
    await clock.advance(5 * 60_000)
    await verify(token, parties)
    await clock.advance(1)
    found = [certificate as string]
    await clock.advance(5 * 60_000)
    // It may already be refused, if the lookup ends during the verification.
    await verify(token, parties).catch(() => undefined)
    await clock.advance(1)
    expect([looks, heard]).toEqual([3, [id]])
    await expect(verify(token, parties)).rejects.toMatchObject({ code: 'consent/revoked' })
  })

  it('CON-5 looks up every token in a large burst, with a limit on concurrent lookups', async () => {
    const { registry, database } = testRegistry(createIdentity(systemRandom).id, { clock: time })
    const book = createRevocationStore({ database, clock: time })
    const audience = createIdentity(systemRandom).id
    const tokens = Array.from({ length: 30 }, (_, i) =>
      inspectToken(grantForTest(registry, audience, { purposes: [`purpose ${i}`] }).token),
    )
    const asked = new Set<string>()
    let [now, most] = [0, 0]
    const find = async (token: string) => {
      asked.add(token)
      most = Math.max(most, ++now)
      await time.sleep(1)
      now--
      if (asked.size % 3 === 0) throw new Error('nobody answers')
      return []
    }
    const parts = { clock: time, book, records: { find }, logger: silentLogger }
    const lookup = createRevocationLookup(parts)
    await Promise.all(tokens.map((token) => lookup.look(token)))
    expect([asked.size, most, now]).toEqual([30, 6, 0])
  })

  it('CON-5 republishes the status list before it expires', async () => {
    const clock = new VirtualTime()
    const fabric = createMemoryMeshNetwork({ clock, timers: clock })
    const identity = createIdentity(systemRandom)
    const [mesh, holder] = [identity.id, createIdentity(systemRandom).id].map((self) =>
      fabric.node(self, { topics: createConsentTopicRules(clock) }),
    )
    await Promise.all([mesh!.start(), holder!.start()])
    const { registry, database } = testRegistry(identity.id, { clock })
    const book = createRevocationStore({ database, clock })
    const parts = { mesh: mesh!, clock, timers: clock, logger: silentLogger, registry, book, statusKey }
    const exchange = createRevocationExchange(parts, { retellFirst: 60_000, retellLongest: 3_600_000 })
    await exchange.start()
    const { id } = grantForTest(registry, holder!.self, { lifetime: 100 * 3_600_000 })
    registry.revoke(id, 'a test')
    const key = { namespace: 'consent-status', owner: identity.id, name: 'list' }
    const sequences = new Set<number>()
    for (let hour = 0; hour < 72; hour++) {
      await clock.advance(3_600_000)
      const record = await Promise.all([holder!.getRecord(key), clock.advance(10)]).then(([found]) => found)
      expect([hour, record === undefined]).toEqual([hour, false])
      sequences.add(record!.sequence)
    }
    expect(sequences.size).toBeGreaterThan(3)
    expect(sequences.size).toBeLessThan(10)
    await exchange.stop()
    await Promise.all([mesh!.stop(), holder!.stop()])
  })

  it("CON-5 publishes the pre-signed certificate when the owner's key is unavailable", async () => {
    const holder = await node()
    const identity = createIdentity(systemRandom)
    const mesh = network.node(identity.id, { topics })
    await mesh.start()
    const owner = createIdentity(systemRandom)
    let isLost = false
    const sign = (message: Uint8Array): Uint8Array => {
      if (isLost) throw new Error('the key is lost')
      return owner.sign(message)
    }
    const volunteer = { ...owner, id: owner.id, publicKey: owner.publicKey, sign }
    const { registry, database } = testRegistry(identity.id, { clock: time, volunteer })
    const { id, token } = grantForTest(registry, createIdentity(systemRandom).id)
    const book = createRevocationStore({ database, clock: time })
    const parts = {
      mesh,
      clock: time,
      timers: time,
      logger: silentLogger,
      registry,
      book,
      statusKey,
    }
    const exchange = createRevocationExchange(parts)
    await exchange.start()
    stops.push(
      () => mesh.stop(),
      () => exchange.stop(),
    )
    isLost = true
    registry.revoke(id, 'the key is lost')
    await time
      .eventually(() => thrownErrorCode(() => holder.book.check(inspectToken(token))))
      .toBe('consent/revoked')
    await time.eventually(() => holder.exchange.find(id, identity.id)).toHaveLength(1)
  })
})
