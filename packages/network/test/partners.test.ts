import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type NodeId, silentLogger, systemRandom } from '@askee/core'
import { eventually, VirtualTime } from '@askee/core/testing'
import { HOUR, MINUTE } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import type { Libp2p } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { describe, expect, it, onTestFinished } from 'vitest'
import { REDIAL_INTERVAL_MS, SHORT_OUTAGE_BACKOFF_MS } from '../src/defaults.ts'
import { connectionGater, TrustedAddresses } from '../src/gater.ts'
import { PartnerAddressStore } from '../src/partners/address-store.ts'
import { MAX_PARTNER_DIALS } from '../src/partners/defaults.ts'
import { PartnerDialer } from '../src/partners/dialer.ts'
import { PeerPenalties } from '../src/peer-penalties.ts'
import { getTargetPeerId } from '../src/reach/addresses.ts'
import { createLoopbackNode, createTestStorage, randomNodeId } from './nodes.ts'

async function createStorage() {
  const directory = await mkdtemp(join(tmpdir(), 'askee-partners-'))
  onTestFinished(() => rm(directory, { recursive: true, force: true }))
  return createTestStorage(directory)
}

function createParts() {
  const time = new VirtualTime()
  return { clock: time, timers: time, random: systemRandom, logger: silentLogger }
}

async function openStore(partners: Set<NodeId>, capacity?: number) {
  const storage = await createStorage()
  const components = { ...createParts(), isPartner: (peer: NodeId) => partners.has(peer) }
  const store = new PartnerAddressStore(storage, components, capacity)
  return {
    record(peer: NodeId, from: string, listen: readonly string[], isLocal = true): void {
      const connection = { remotePeer: peerIdFromString(peer), remoteAddr: multiaddr(from) }
      store.record(
        connection,
        listen.map((one) => multiaddr(one)),
        isLocal,
      )
    },
    async restart(): Promise<PartnerAddressStore> {
      await store.close()
      const next = new PartnerAddressStore(storage, components, capacity)
      await next.load()
      return next
    },
  }
}

describe('the addresses of partners', () => {
  const [FROM, LISTEN] = ['/ip4/10.2.0.10/tcp/50000', '/ip4/10.2.0.10/tcp/4001']

  it('NET-4 pass the gater after a restart, but only for that peer and while the consent lasts', async () => {
    const [partner, unknown] = [randomNodeId(), randomNodeId()]
    const partners = new Set([partner])
    const { record, restart } = await openStore(partners)
    for (const peer of [partner, unknown]) record(peer, FROM, [LISTEN])
    const trusted = new TrustedAddresses(undefined, await restart())
    const gater = connectionGater('public', new PeerPenalties(new VirtualTime(), silentLogger), trusted)
    const isDenied = (address: string) => gater.denyDialMultiaddr?.(multiaddr(address))
    expect(isDenied(`${LISTEN}/p2p/${partner}`)).toBe(false)
    expect(isDenied(`${LISTEN}/p2p/${unknown}`)).toBe(true)
    expect(isDenied(`/ip4/10.2.0.10/tcp/22/p2p/${partner}`)).toBe(true)
    expect(isDenied(`${LISTEN}/p2p/${unknown}/p2p-circuit/p2p/${partner}`)).toBe(true)
    partners.clear()
    expect(isDenied(`${LISTEN}/p2p/${partner}`)).toBe(true)
  })

  it.for([
    ['another private host', FROM, '/ip4/10.2.0.1/tcp/80', true],
    ['a private host, named from the internet', '/ip4/20.0.0.9/tcp/50000', LISTEN, false],
    ['another public host', '/ip4/20.0.0.9/tcp/50000', '/ip4/20.0.0.8/tcp/80', false],
    ['the host of a TCP proxy', FROM, LISTEN, false],
    [
      'the host of a relay',
      `/ip4/20.0.0.1/tcp/4001/p2p/${randomNodeId()}/p2p-circuit`,
      '/ip4/20.0.0.1/tcp/80',
      false,
    ],
  ] as const)('NET-4 never include %s', async ([, from, claimed, isLocal]) => {
    const partner = randomNodeId()
    const { record, restart } = await openStore(new Set([partner]))
    record(partner, from, [claimed], isLocal)
    expect((await restart()).addressesOf(partner)).toEqual([])
  })

  it('NET-4 survive a flood of unknown peers', async () => {
    const partner = randomNodeId()
    const unknown = Array.from({ length: 30 }, randomNodeId)
    const { record, restart } = await openStore(new Set([partner]), 10)
    for (const peer of [partner, ...unknown]) record(peer, FROM, [LISTEN])
    const store = await restart()
    expect(store.partners()).toEqual([partner])
    expect(unknown.filter((peer) => store.addressesOf(peer).length > 0)).toEqual(unknown.slice(-9))
  })
})

describe('the partner dialer', () => {
  /** Starts a dialer whose dials all end by their timeout. */
  function startDialer(count: number) {
    const parts = createParts()
    const partners = Array.from({ length: count }, randomNodeId)
    const stats = { dialed: [] as unknown[], running: 0, peak: 0 }
    const dial = ([address]: Multiaddr[], { signal }: { signal: AbortSignal }) => {
      stats.dialed.push(getTargetPeerId(address as Multiaddr))
      stats.peak = Math.max(stats.peak, ++stats.running)
      return new Promise((_, reject) => signal.addEventListener('abort', reject)).finally(
        () => stats.running--,
      )
    }
    const dialer = new PartnerDialer({
      ...parts,
      libp2p: { dial } as unknown as Libp2p,
      addresses: { partners: () => partners, addressesOf: (peer) => [multiaddr(`/p2p/${peer}`)] },
      isWanted: () => true,
    })
    dialer.start(REDIAL_INTERVAL_MS)
    onTestFinished(() => dialer.stop())
    return { time: parts.timers, partners, stats }
  }

  it('NET-4 gives each of many offline partners a turn, a few at a time', async () => {
    const { time, partners, stats } = startDialer(200)
    await time.advance(5 * MINUTE)
    expect(stats.dialed.slice(0, partners.length)).toEqual(partners)
    expect(stats.peak).toBe(MAX_PARTNER_DIALS)
  })

  it('NET-4 retries a single partner about once a minute, until the consent ends', async () => {
    const { time, partners, stats } = startDialer(1)
    await time.advance(HOUR)
    expect(stats.dialed.length).toBeGreaterThan(HOUR / MINUTE)
    expect(stats.dialed.length).toBeLessThan(HOUR / (SHORT_OUTAGE_BACKOFF_MS / 2))
    partners.length = stats.dialed.length = 0
    await time.advance(HOUR)
    expect(stats.dialed).toEqual([])
  })

  it('NET-4 reconnects after a restart without the old address, although the partner had opened the connection', async () => {
    const identity = createIdentity(systemRandom)
    const init = {
      network: 'public',
      minimumPeers: 0,
      keepingPeriod: 100,
      memory: await createStorage(),
    } as const
    const volunteer = createLoopbackNode({ minimumPeers: 0 })
    const isPartner = (peer: NodeId): boolean => peer === volunteer.self
    const before = createLoopbackNode({ ...init, isPartner }, { identity })
    const after = createLoopbackNode({ ...init, isPartner, listen: [] }, { identity })
    onTestFinished(
      async () => void (await Promise.all([volunteer, before, after].map((node) => node.stop()))),
    )
    await Promise.all([volunteer.start(), before.start()])
    await volunteer.dial(before.addresses()[0] as string)
    await eventually(() => before.closestKnown(new Uint8Array(1), 1).length > 0)
    await before.stop()
    await after.start()
    await eventually(() => volunteer.isConnected(identity.id) && after.isConnected(volunteer.self))
  })

  it("NET-4 does not keep a request from a partner's other addresses", async () => {
    const [identity, memory] = [createIdentity(systemRandom), await createStorage()]
    const oldHost = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => void oldHost.close())
    await once(oldHost, 'listening')
    const outdated = multiaddr(`/ip4/127.0.0.1/tcp/${(oldHost.address() as AddressInfo).port}`)
    const project = createLoopbackNode({ minimumPeers: 0 })
    const init = { minimumPeers: 0, keepingPeriod: 100, memory }
    const isPartner = (peer: NodeId): boolean => peer === project.self
    const before = createLoopbackNode(init, { identity })
    const after = createLoopbackNode({ ...init, isPartner }, { identity })
    onTestFinished(async () => void (await Promise.all([project, before, after].map((node) => node.stop()))))
    await Promise.all([project.start(), before.start()])
    await project.dial(before.addresses()[0] as string)
    await eventually(() => before.closestKnown(new Uint8Array(1), 1).length > 0)
    await before.stop()
    const store = new PartnerAddressStore(memory, { ...createParts(), isPartner })
    store.record({ remotePeer: peerIdFromString(project.self), remoteAddr: outdated }, [outdated], true)
    await store.close()

    const dialed = once(oldHost, 'connection')
    await after.start()
    const [socket] = (await dialed) as [Socket]
    onTestFinished(() => void socket.destroy())
    const request = after.request(project.self, '/askee/unknown/1', new Uint8Array(0))
    await expect(request).rejects.toMatchObject({ code: 'mesh/unsupported-protocol' })
  })
})
