import { type NodeId, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { type Identity, signDocument } from '@askee/keys'
import { noise } from '@chainsafe/libp2p-noise'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { type GossipSub, type GossipsubOpts, gossipsub } from '@libp2p/gossipsub'
import { identify } from '@libp2p/identify'
import type { Libp2p, Stream } from '@libp2p/interface'
import { Record as DhtRecord, type KadDHT, kadDHT, MessageType, passthroughMapper } from '@libp2p/kad-dht'
import { peerIdFromString } from '@libp2p/peer-id'
import { type Ping, ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { type BaseDatastore, MemoryDatastore } from 'datastore-core'
import type { Key } from 'interface-datastore'
import { createLibp2p } from 'libp2p'

/** A datastore that refuses all record writes once it is frozen. */
export class FreezableDatastore extends MemoryDatastore {
  frozen = false
  override put(key: Key, value: Uint8Array): Key | Promise<Key> {
    if (this.frozen && key.toString().startsWith('/dht/record/')) throw new Error('no')
    return super.put(key, value)
  }
}

export type HostileNode = Libp2p<{ dht: KadDHT; pubsub: GossipSub; ping: Ping }>

/** Creates a raw libp2p node that speaks our protocols without any validation, for tests to control. */
export async function startHostileNode(
  datastore: BaseDatastore = new MemoryDatastore(),
  gossip: Partial<GossipsubOpts> = {},
  keyType: 'Ed25519' | 'secp256k1' = 'Ed25519',
): Promise<HostileNode> {
  return createLibp2p({
    privateKey: await generateKeyPair(keyType),
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionManager: { allow: ['/ip4/127.0.0.1'] },
    connectionMonitor: { enabled: false },
    datastore,
    services: {
      identify: identify(),
      ping: ping(),
      pubsub: gossipsub({ allowPublishToZeroTopicPeers: true, floodPublish: true, ...gossip }),
      dht: kadDHT({
        protocol: '/askee/kad/1.0.0',
        clientMode: false,
        peerInfoMapper: passthroughMapper,
        allowQueryWithZeroPeers: true,
        querySelfInterval: 3_600_000,
        initialQuerySelfInterval: 3_600_000,
        validators: { askee: () => {}, other: () => {} },
        selectors: { askee: () => 0, other: () => 0 },
      }),
    },
  })
}

export async function connectTo(hostile: HostileNode, address: string): Promise<void> {
  await hostile.dial(multiaddr(address))
}

/** Resolves once the node has a stream to a subscriber of the topic. gossipsub drops messages published earlier. */
export async function waitForSubscriber({ services }: HostileNode, topic: string): Promise<void> {
  const { streamsOutbound } = services.pubsub as unknown as { streamsOutbound: ReadonlyMap<string, unknown> }
  await eventually(() =>
    services.pubsub.getSubscribers(topic).some((peer) => streamsOutbound.has(peer.toString())),
  )
}

/** Encodes a record like `encodeRecord`, but without validation. */
export function forgeRecord(identity: Identity, fields: object, domain = 'askee/record/1'): Uint8Array {
  return signDocument(identity, domain, {
    namespace: 'test',
    name: 'r',
    value: utf8('v'),
    sequence: 1,
    expires: Date.now() + 3_600_000,
    ...fields,
  })
}

export function createTestRecordKey(owner: NodeId, name = 'r'): Uint8Array {
  return utf8(`/askee/test/${owner}/${name}`)
}

/** Sends a raw PUT_VALUE, bypassing kad-dht's checks. Returns whether the receiver confirmed it. */
export async function sendRawPutValue(
  hostile: HostileNode,
  to: NodeId,
  key: Uint8Array,
  value: Uint8Array,
): Promise<boolean> {
  const internals = hostile.services.dht as unknown as {
    network: {
      sendRequest(
        to: unknown,
        message: object,
        options: object,
      ): AsyncIterable<{ name: string; record?: unknown }>
    }
  }
  const message = {
    type: MessageType.PUT_VALUE,
    key,
    record: new DhtRecord(key, value, new Date()).serialize(),
  }
  const path = { index: -1, queued: 0, running: 0, total: 0 }
  for await (const event of internals.network.sendRequest(peerIdFromString(to), message, { path })) {
    if (event.name === 'PEER_RESPONSE' && event.record !== undefined) return true
  }
  return false
}

/** Opens a request stream on which a test writes raw bytes. */
export async function openRawRequestStream(hostile: HostileNode, to: NodeId): Promise<Stream> {
  return hostile.dialProtocol(peerIdFromString(to), '/askee/request/1')
}

/** Resolves once the peer has received everything sent to it so far, by negotiating a stream on the same connection. */
export async function waitForDelivery(hostile: HostileNode, to: NodeId): Promise<void> {
  await (await openRawRequestStream(hostile, to)).close()
}

/** Makes the node omit the record from its PUT_VALUE responses, so that the sender does not count the put as confirmed. */
export function disablePutConfirmations(hostile: HostileNode): void {
  const internals = hostile.services.dht as unknown as { rpc: { handlers: Record<string, object> } }
  internals.rpc.handlers[MessageType.PUT_VALUE.toString()] = {
    handle: async (_from: unknown, message: object) => ({ ...message, record: undefined }),
  }
}
