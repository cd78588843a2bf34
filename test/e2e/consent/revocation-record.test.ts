import {
  createConsentTopicRules,
  createRevocationExchange,
  createRevocationLookup,
  createRevocationStore,
  createTokenVerifier,
} from '@askee/consent'
import { grantForTest, testRegistry } from '@askee/consent/testing'
import { errorCode, type Mesh, silentLogger, systemClock, systemRandom, systemTimers } from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { createLibp2pMesh, type Libp2pMeshInit } from '@askee/network'
import { afterEach, describe, expect, it } from 'vitest'

const TOPICS = createConsentTopicRules(systemClock)
const stops: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

/** Gossip settings for a node that receives all messages and forwards none. */
const SILENT = new Map(
  [...TOPICS].map(([topic, rules]) => [topic, { ...rules, validate: () => 'ignore' as const }]),
)

/** Starts a real libp2p node on this machine with the revocation services. */
async function node(bootstrap: readonly string[] = [], init: Partial<Libp2pMeshInit> = {}) {
  const identity = createIdentity(systemRandom)
  const parts = { clock: systemClock, timers: systemTimers, random: systemRandom, logger: silentLogger }
  const mesh = createLibp2pMesh(
    { ...parts, identity, blocks: createMemoryBlockStore() },
    {
      network: 'local',
      listen: ['/ip4/127.0.0.1/tcp/0'],
      mdns: 'off',
      bootstrap: [...bootstrap],
      topics: TOPICS,
      ...init,
    },
  )
  const { registry, database } = testRegistry(identity.id)
  const book = createRevocationStore({ database, clock: systemClock })
  /** The signed records whose storage other nodes have confirmed. */
  const recorded = new Set<string>()
  const putRecord: Mesh['putRecord'] = async (record, options) => {
    const { acknowledged } = await mesh.putRecord(record, options)
    if (acknowledged > 0) recorded.add(`${record.namespace}/${record.name}`)
    return { acknowledged }
  }
  const watched = new Proxy<Mesh>(mesh, {
    get: (target, name) => {
      const value = name === 'putRecord' ? putRecord : Reflect.get(target, name)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
  const exchange = createRevocationExchange({
    ...parts,
    mesh: watched,
    registry,
    book,
    statusKey: async () => identity,
  })
  const lookup = createRevocationLookup({ ...parts, book, records: exchange })
  const verify = createTokenVerifier({ ...parts, revocations: book, statuses: exchange, lookup })
  await mesh.start()
  await exchange.start()
  const stop = async (): Promise<void> => {
    await exchange.stop()
    await mesh.stop()
  }
  stops.push(stop)
  return { id: identity.id, mesh, registry, exchange, verify, recorded, stop }
}

describe('a revocation over the real mesh', () => {
  it('CON-5 is found in the DHT by a node that missed the gossip, after the volunteer has left', async () => {
    const holders = [await node()]
    const address = () => [holders[0]!.mesh.addresses()[0] as string]
    for (let i = 0; i < 2; i++) holders.push(await node(address()))
    const volunteer = await node(address())
    const requester = createIdentity(systemRandom).id
    const revoked = grantForTest(volunteer.registry, requester)
    const kept = grantForTest(volunteer.registry, requester, { purposes: ['another'] })
    const key = { namespace: 'consent-revocation', owner: volunteer.id, name: revoked.id }
    volunteer.registry.revoke(revoked.id, 'a test')
    const names = [`consent-revocation/${revoked.id}`, 'consent-status/list']
    await expect.poll(() => [...volunteer.recorded].sort()).toEqual(names)
    await volunteer.stop()
    // Stop the gossip, so that the revocation remains only in the DHT.
    for (const { exchange } of holders) await exchange.stop()

    const late = await node(address())
    const parties = { subject: volunteer.id, audience: requester }
    const verdict = (token: string) => late.verify(token, parties).then(() => 'good', errorCode)
    await expect
      .poll(async () => late.mesh.getRecord(key).then((record) => record?.owner), {
        timeout: 60_000,
        interval: 200,
      })
      .toBe(volunteer.id)
    // The first check may return before the DHT lookup does; the lookup's result is cached.
    await expect.poll(() => verdict(revoked.token)).toBe('consent/revoked')
    expect(await verdict(kept.token)).toBe('good')
  })

  it('CON-5 RTE-3 is delivered although a node on the path drops all messages', async () => {
    // Disable discovery, so that nodes connect only to their bootstrap peers.
    const alone = { minimumPeers: 0, dht: 'client' } as const
    const silent = await node([], { ...alone, topics: SILENT })
    const honest = await node([], alone)
    const [over = '', around = ''] = [silent, honest].map(({ mesh }): string => mesh.addresses()[0] as string)
    const volunteer = await node([over, around], alone)
    const received = { both: 0, silentAlone: 0 }
    const listen = async (who: keyof typeof received, bootstrap: string[]): Promise<void> => {
      const { mesh } = await node(bootstrap, alone)
      for (const topic of TOPICS.keys()) mesh.subscribe(topic, () => received[who]++)
      await expect.poll(() => mesh.peers().length).toBe(bootstrap.length)
    }
    await listen('silentAlone', [over])
    await listen('both', [over, around])
    const { id } = grantForTest(volunteer.registry, createIdentity(systemRandom).id)
    volunteer.registry.revoke(id, 'a test')
    await expect.poll(() => received.both).toBeGreaterThan(0)
    expect(received.silentAlone).toBe(0)
  })
})
