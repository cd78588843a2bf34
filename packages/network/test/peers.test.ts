import { existsSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type Clock,
  encode,
  type ProtocolLimits,
  silentLogger,
  systemClock,
  systemRandom,
  utf8,
} from '@askee/core'
import { eventually, VirtualTime } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import type { Libp2p } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { MemoryDatastore } from 'datastore-core'
import { Key } from 'interface-datastore'
import { afterEach, describe, expect, it } from 'vitest'
import { BootstrapPeerTracker } from '../src/bootstrap-peer-tracker.ts'
import {
  MAX_PEER_ENTRY_BYTES,
  MAX_PEER_STORE_BYTES,
  MAX_STORED_PEERS,
  PEER_STORE_WRITE_DELAY_MS,
} from '../src/defaults.ts'
import type { Libp2pMesh } from '../src/init.ts'
import { PeerEvictionTracker, peerDatastoreKey, peerIdFromDatastoreKey } from '../src/peer-eviction.ts'
import { PeerManager } from '../src/peer-manager.ts'
import { PeerStoreFile } from '../src/peer-store-file.ts'
import { ValidatingDhtDatastore } from '../src/records/guarded-datastore.ts'
import { createLoopbackNode, createTestStorage, randomNodeId } from './nodes.ts'

/** Expected mode of a private file. Windows has no permission bits, and reports every writable file as 0666. */
const PRIVATE_MODE = process.platform === 'win32' ? 0o666 : 0o600

const LIMITS: ProtocolLimits = {
  maxRequestBytes: 100,
  maxResponseBytes: 100,
  ratePerSecond: 100,
  burst: 100,
  concurrency: 10,
}
const stops: (() => unknown)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
})

async function folder(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'askee-mesh-'))
  stops.push(() => rm(path, { recursive: true, force: true }))
  return path
}

async function started(...args: Parameters<typeof createLoopbackNode>) {
  const node = createLoopbackNode(...args)
  await node.start()
  stops.push(() => node.stop())
  return node
}

function sealedPorts(content: unknown, key = 7): Uint8Array {
  return createTestStorage('', key).sealing.seal('ports.sealed', encode(content))
}

describe('reconnecting to peers', () => {
  it('NET-4 restores peers and own records after a restart, without bootstrap peers', async () => {
    const directory = await folder()
    const identity = createIdentity(systemRandom)
    const peer = await started()
    const first = await started({ memory: createTestStorage(directory) }, { identity })
    await peer.dial(first.addresses()[0] as string)
    await eventually(async () => (await first.closestPeers(utf8('x'), 5)).length === 1)
    const draft = { namespace: 'test', name: 'r', value: utf8('v'), sequence: 3, expires: Date.now() + 1e6 }
    await first.putRecord(draft, { quorum: 1 })
    await first.stop()
    await eventually(() => peer.peers().length === 0)
    // A new instance that shares only the directory and the identity.
    const second = await started({ memory: createTestStorage(directory) }, { identity })
    expect(second.self).toBe(first.self)
    await eventually(() => second.peers().includes(peer.self))
    await expect(second.putRecord({ ...draft, sequence: 2 }, { quorum: 1 })).rejects.toMatchObject({
      code: 'mesh/stale-record',
    })
  })

  it('NET-4 reuses its previous port after a restart unless that port is taken', async () => {
    const directory = await folder()
    const identity = createIdentity(systemRandom)
    const first = await started({ memory: createTestStorage(directory) }, { identity })
    const address = first.addresses()[0] as string
    await first.stop()
    const second = await started({ memory: createTestStorage(directory) }, { identity })
    expect(second.addresses()).toEqual([address])
    await second.stop()
    const port = address.split('/')[4]
    await started({ listen: [`/ip4/127.0.0.1/tcp/${port}`] })
    const third = await started({ memory: createTestStorage(directory) }, { identity })
    expect(third.addresses()).toHaveLength(1)
    expect(third.addresses()).not.toEqual([address])
  })

  it('NET-4 can restart a node that listens on both a fixed port and an automatically chosen port', async () => {
    const directory = await folder()
    const placeholder = await started()
    const port = (placeholder.addresses()[0] as string).split('/')[4]
    await placeholder.stop()
    const listen = [`/ip4/127.0.0.1/tcp/${port}`, '/ip4/127.0.0.1/tcp/0']
    for (let i = 0; i < 2; i++) {
      const node = await started({ memory: createTestStorage(directory), listen })
      expect(node.addresses()).toHaveLength(2)
      await node.stop()
    }
  })

  it.each([
    ['nothing', new Uint8Array(0)],
    ['garbage', new Uint8Array(200)],
    ['an oversized file', new Uint8Array(20_000)],
    ['sealed with another key', sealedPorts({ version: 1, ip4: 4001 }, 8)],
    ['a port out of range', sealedPorts({ version: 1, ip4: 99_999 })],
  ])('NET-4 starts when the saved ports file is invalid: %s', async (_what, bytes) => {
    const directory = await folder()
    await writeFile(join(directory, 'ports.sealed'), bytes)
    expect((await started({ memory: createTestStorage(directory) })).addresses()).toHaveLength(1)
    expect((await stat(join(directory, 'ports.sealed'))).mode & 0o777).toBe(PRIVATE_MODE)
    expect(new Uint8Array(await readFile(join(directory, 'ports.sealed.broken')))).toEqual(
      Uint8Array.from(bytes),
    )
  })

  it('NET-4 redials a lost peer until it is back', async () => {
    const identity = createIdentity(systemRandom)
    const a = await started({ keepingPeriod: 100 })
    const b = await started({}, { identity })
    await a.dial(b.addresses()[0] as string)
    const port = (b.addresses()[0] as string).split('/')[4]
    await b.stop()
    await eventually(() => a.peers().length === 0)
    await started({ listen: [`/ip4/127.0.0.1/tcp/${port}`], minimumPeers: 0 }, { identity })
    await eventually(() => a.peers().includes(b.self))
  })

  it('NET-4 connects to a bootstrap peer that comes online later', async () => {
    const identity = createIdentity(systemRandom)
    const placeholder = await started()
    const port = (placeholder.addresses()[0] as string).split('/')[4]
    await placeholder.stop()
    const address = `/ip4/127.0.0.1/tcp/${port}/p2p/${identity.id}`
    const node = await started({ bootstrap: [address], keepingPeriod: 100 })
    await eventually(() => node.firstPeers?.()[0]?.state === 'failed')
    expect(node.peers()).toEqual([])
    await started({ listen: [`/ip4/127.0.0.1/tcp/${port}`] }, { identity })
    await eventually(() => node.peers().includes(identity.id))
  })

  it('NET-4 resets the dial backoff after the machine wakes from sleep', async () => {
    const identity = createIdentity(systemRandom)
    const placeholder = await started()
    const port = (placeholder.addresses()[0] as string).split('/')[4]
    await placeholder.stop()
    let slept = 0
    // The monotonic clock stops during sleep, so the backoff would never expire by itself.
    const clock: Clock = { now: () => systemClock.now() + slept, monotonic: () => 0 }
    const address = `/ip4/127.0.0.1/tcp/${port}/p2p/${identity.id}`
    const node = await started({ bootstrap: [address], keepingPeriod: 50 }, { clock })
    await eventually(() => node.firstPeers?.()[0]?.state === 'failed')
    await started({ listen: [`/ip4/127.0.0.1/tcp/${port}`] }, { identity })
    await eventually(() => {
      slept += 3_600_000
      return node.peers().includes(identity.id)
    })
  })

  it('NET-4 aborts a pending dial when the node stops', async () => {
    const time = new VirtualTime()
    const dialled = Promise.withResolvers<AbortSignal>()
    const libp2p = {
      getConnections: () => [],
      dial: (_: unknown, { signal }: { signal: AbortSignal }) =>
        new Promise((_, reject) => {
          signal.addEventListener('abort', () => reject(signal.reason))
          dialled.resolve(signal)
        }),
    } as unknown as Libp2p
    const parts = { clock: time, timers: time, random: systemRandom, logger: silentLogger }
    const asking = { ping: async () => {}, discoverPeers: async () => {} }
    const peerManager = new PeerManager(
      {
        libp2p,
        known: new PeerEvictionTracker(randomNodeId()),
        firstPeers: new BootstrapPeerTracker([], parts.clock),
        ...parts,
        ...asking,
      },
      { bootstrap: [multiaddr('/ip4/127.0.0.1/tcp/1')], minimumPeers: 0, period: 1000 },
    )
    peerManager.start()
    const signal = await dialled.promise
    expect(signal.aborted).toBe(false)
    // Virtual time does not advance, so the dial cannot end by its timeout.
    await peerManager.stop()
    expect(signal.aborted).toBe(true)
  })

  it('NET-5 accepts connections from thirty nodes on one host', async () => {
    const centre = await started()
    const nodes = await Promise.all(Array.from({ length: 30 }, () => started({ minimumPeers: 0 })))
    const address = centre.addresses()[0] as string
    // Dial sequentially: on a busy machine, concurrent handshakes in one process could time out.
    for (const node of nodes) await node.dial(address)
    await eventually(() => centre.peers().length === 30)
    centre.handle('/askee/test/x/1', LIMITS, async ({ body }) => body)
    const asked = nodes.map((node) => node.request(centre.self, '/askee/test/x/1', utf8('x')))
    expect(await Promise.all(asked)).toHaveLength(30)
  })
})

describe('the peer store file', () => {
  it('NET-4 persists peers and own records in one file of mode 0600', async () => {
    const directory = await folder()
    const memory = new PeerStoreFile(
      createTestStorage(directory),
      new PeerEvictionTracker(randomNodeId()),
      systemRandom,
      silentLogger,
    )
    const store = new MemoryDatastore()
    store.put(new Key('/peers/one'), utf8('1'))
    store.put(new Key('/dht/record/x'), utf8('not this'))
    await memory.save(store, [[utf8('key'), utf8('record')]])
    expect((await stat(join(directory, 'mesh.sealed'))).mode & 0o777).toBe(PRIVATE_MODE)
    expect(await readdir(directory)).toEqual(['mesh.sealed'])
    const again = new MemoryDatastore()
    expect(await memory.load(again)).toEqual([[utf8('key'), utf8('record')]])
    expect(again.has(new Key('/peers/one'))).toBe(true)
    expect(again.has(new Key('/dht/record/x'))).toBe(false)
  })

  it('NET-4 sets a corrupt peer store file aside and starts without it', async () => {
    const directory = await folder()
    await writeFile(join(directory, 'mesh.sealed'), 'garbage')
    await started({ memory: createTestStorage(directory) })
    expect(await readFile(join(directory, 'mesh.sealed.broken'), 'utf8')).toBe('garbage')
  })

  it('NET-4 skips oversized peer entries in its file', async () => {
    const directory = await folder()
    const [swollen, honest] = [1, 2].map(() => peerDatastoreKey(peerIdFromString(randomNodeId())))
    const file = (sizes: readonly (readonly [string | undefined, number])[]) => {
      const peers = sizes.map(([entry, bytes]) => [entry, new Uint8Array(bytes)])
      return encode({ version: 1, peers, merits: [{ entry: swollen, kept: true, reached: 1 }], records: [] })
    }
    const { sealing } = createTestStorage(directory)
    const path = join(directory, 'mesh.sealed')
    const most = MAX_PEER_ENTRY_BYTES
    await writeFile(
      path,
      sealing.seal(
        'mesh.sealed',
        file([
          [swollen, most + 1],
          [honest, most],
        ]),
      ),
    )
    const self = randomNodeId()
    const known = new PeerEvictionTracker(self)
    const store = new ValidatingDhtDatastore(systemClock, self, known)
    await new PeerStoreFile(createTestStorage(directory), known, systemRandom, silentLogger).load(store)
    expect([...store._allKeys()].map(String)).toEqual([honest])
    await writeFile(path, sealing.seal('mesh.sealed', file([[swollen, most + 1]])))
    expect((await started({ memory: createTestStorage(directory) })).addresses()).toHaveLength(1)
  })

  it('STO-1 stores peers, records and ports with authenticated encryption', async () => {
    const directory = await folder()
    const peer = await started()
    const first = await started({ memory: createTestStorage(directory) })
    await peer.dial(first.addresses()[0] as string)
    await eventually(async () => (await first.closestPeers(utf8('x'), 5)).length === 1)
    const record = { namespace: 'test', name: 'r', value: utf8('what I say'), sequence: 3 }
    await first.putRecord({ ...record, expires: Date.now() + 1e6 }, { quorum: 1 })
    await first.stop()
    expect((await readdir(directory)).sort()).toEqual(['mesh.sealed', 'ports.sealed'])
    const secrets = [
      Buffer.from(peerIdFromString(peer.self).toMultihash().bytes),
      peer.self,
      'what I say',
      '/peers/',
      '/ip4/',
    ]
    for (const name of await readdir(directory)) {
      const bytes = await readFile(join(directory, name))
      for (const secret of secrets) expect(bytes.includes(secret)).toBe(false)
    }
    const good = await readFile(join(directory, 'mesh.sealed'))
    const held = async (key?: number) => {
      const memory = new PeerStoreFile(
        createTestStorage(directory, key),
        new PeerEvictionTracker(first.self),
        systemRandom,
        silentLogger,
      )
      return (await memory.load(new MemoryDatastore())).length
    }
    expect(await held()).toBe(1)
    expect(await held(8)).toBe(0)
    for (const at of [0, 20, 40, 60, good.byteLength - 1]) {
      const bad = Buffer.from(good)
      bad[at]! ^= 1
      await writeFile(join(directory, 'mesh.sealed'), bad)
      expect(await held(), `byte ${at}`).toBe(0)
    }
    await writeFile(join(directory, 'mesh.sealed'), await readFile(join(directory, 'ports.sealed')))
    expect(await held()).toBe(0)
  })

  it('STO-1 removes temporary files left by a crash', async () => {
    const directory = await folder()
    const half = `mesh.sealed.${'0'.repeat(12)}`
    for (const name of [half, 'other']) await writeFile(join(directory, name), 'clear')
    await (await started({ memory: createTestStorage(directory) })).stop()
    expect((await readdir(directory)).sort()).toEqual(['mesh.sealed', 'other', 'ports.sealed'])
  })

  it('NET-4 does not write the peer store file after the node has stopped', async () => {
    const folders: string[] = []
    for (let round = 0; round < 4; round++) {
      const own = await Promise.all([0, 1, 2].map(() => mkdtemp(join(tmpdir(), 'askee-mesh-'))))
      const nodes = own.map((directory) => createLoopbackNode({ memory: createTestStorage(directory) }))
      await Promise.all(nodes.map((node) => node.start()))
      const [, middle] = nodes as [Libp2pMesh, Libp2pMesh, Libp2pMesh]
      for (const node of nodes) if (node !== middle) await middle.dial(node.addresses()[0] as string)
      await Promise.all(nodes.map((node) => node.stop()))
      for (const directory of own) await rm(directory, { recursive: true })
      folders.push(...own)
    }
    await new Promise((resolve) => setTimeout(resolve, PEER_STORE_WRITE_DELAY_MS + 500))
    expect(folders.filter((directory) => existsSync(directory))).toEqual([])
  })

  it('NET-4 keeps honest peers through a flood of new peer ids, in memory and on disk', async () => {
    const self = randomNodeId()
    const known = new PeerEvictionTracker(self)
    const store = new ValidatingDhtDatastore(systemClock, self, known)
    const entry = () => new Key(peerDatastoreKey(peerIdFromString(randomNodeId())))
    const [keptPeer, oldPeer, newPeer] = [1, 2, 3].map(() => peerIdFromString(randomNodeId()))
    const honest = [peerIdFromString(self), keptPeer!, oldPeer!, newPeer!].map(
      (peer) => new Key(peerDatastoreKey(peer)),
    )
    for (const key of honest) store.put(key, utf8('honest'))
    known.pin(keptPeer!)
    known.reached(oldPeer!, 1000)
    known.reached(newPeer!, 2000)
    const flood = Array.from({ length: MAX_STORED_PEERS + 500 }, entry)
    for (const key of flood) store.put(key, utf8('flood'))
    const held = () => [...store._allKeys()].length
    expect(held()).toBe(MAX_STORED_PEERS + 1)
    expect(honest.map((key) => store.has(key))).toEqual([true, true, true, true])
    expect(store.has(flood.at(-1) as Key)).toBe(true)
    const directory = await folder()
    await new PeerStoreFile(createTestStorage(directory), known, systemRandom, silentLogger).save(store, [])
    const knownAgain = new PeerEvictionTracker(self)
    const again = new ValidatingDhtDatastore(systemClock, self, knownAgain)
    await new PeerStoreFile(createTestStorage(directory), knownAgain, systemRandom, silentLogger).load(again)
    expect(honest.map((key) => again.has(key))).toEqual([true, true, true, true])
    expect(knownAgain.disconnected('kept')).toEqual([peerDatastoreKey(keptPeer!)])
    expect(knownAgain.disconnected('reached')).toEqual([
      peerDatastoreKey(oldPeer!),
      peerDatastoreKey(newPeer!),
    ])
    // When all peers have been dialled, the least recently dialled one is evicted first.
    for (const advertised of knownAgain.disconnected('advertised'))
      knownAgain.reached(peerIdFromDatastoreKey(advertised), 3000)
    again.put(entry(), utf8('one more'))
    expect(honest.map((key) => again.has(key))).toEqual([true, true, false, true])
  })

  it('NET-4 keeps the peer store file within its size limit, preferring own records and dialled peers', async () => {
    const self = randomNodeId()
    const known = new PeerEvictionTracker(self)
    const store = new MemoryDatastore()
    let names = 0
    const put = (bytes: number, priority = { kept: false, reached: 0 }) => {
      const key = new Key(`/peers/${String(names++).padStart(60, 'b')}`)
      known.add(key.toString())
      known.update(key.toString(), priority)
      store.put(key, new Uint8Array(bytes).fill(7))
      return key
    }
    const advertised = Array.from({ length: MAX_STORED_PEERS - 4 }, (_, i) =>
      put(i % 2 === 0 ? 60_000 : 16_000),
    )
    const honest = [
      put(16_000, { kept: true, reached: 0 }),
      put(16_000, { kept: false, reached: 2000 }),
      put(16_000, { kept: false, reached: 1000 }),
    ]
    // Years of revocation records, more than the file has space for.
    const records = Array.from(
      { length: 4000 },
      (_, i) => [utf8(`/askee/r/${i}`), new Uint8Array(8000).fill(i)] as const,
    )
    const directory = await folder()
    await new PeerStoreFile(createTestStorage(directory), known, systemRandom, silentLogger).save(
      store,
      records,
    )
    const { size } = await stat(join(directory, 'mesh.sealed'))
    expect(size).toBeLessThan(MAX_PEER_STORE_BYTES)
    const again = new MemoryDatastore()
    const knownAgain = new PeerEvictionTracker(self)
    const held = await new PeerStoreFile(
      createTestStorage(directory),
      knownAgain,
      systemRandom,
      silentLogger,
    ).load(again)
    expect(held.length).toBeGreaterThan(2500)
    expect(held.at(-1)?.[0]).toEqual(records.at(-1)?.[0])
    expect(honest.map((key) => again.has(key))).toEqual([true, true, true])
    expect(advertised.filter((key) => again.has(key)).length).toBeGreaterThan(900)
    expect(await readdir(directory)).toEqual(['mesh.sealed'])
  })
})
