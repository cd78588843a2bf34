import {
  createLogger,
  type Mesh,
  type NodeId,
  systemClock,
  systemRandom,
  systemTimers,
  type TopicName,
  type TopicRules,
} from '@askee/core'
import { createMemoryBlockStore, eventually } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import {
  createLibp2pMesh,
  type Libp2pMesh,
  type Libp2pMeshComponents,
  type Libp2pMeshInit,
  type MeshStorage,
} from '@askee/network'
import { createFileCipher } from '@askee/store'

/** Returns mesh components that use the real clock, timers and randomness. */
export function systemMeshComponents(change: Partial<Libp2pMeshComponents> = {}): Libp2pMeshComponents {
  return {
    identity: createIdentity(systemRandom),
    blocks: createMemoryBlockStore(),
    clock: systemClock,
    timers: systemTimers,
    random: systemRandom,
    logger: createLogger(process.env.ASKEE_TEST_LOG ?? 'silent'),
    ...change,
  }
}

/** Returns mesh storage in a directory, encrypted as in the agent. `key` selects the encryption key. */
export function createTestStorage(directory: string, key = 7): MeshStorage {
  return { directory, sealing: createFileCipher(systemRandom, new Uint8Array(32).fill(key), 'peers') }
}

/** Creates a node that listens on loopback, with mDNS disabled. */
export function createLoopbackNode(
  init: Partial<Libp2pMeshInit> = {},
  components: Partial<Libp2pMeshComponents> = {},
): Libp2pMesh {
  return createLibp2pMesh(systemMeshComponents(components), {
    network: 'local',
    listen: ['/ip4/127.0.0.1/tcp/0'],
    mdns: 'off',
    topics: new Map<TopicName, TopicRules>(),
    ...init,
  })
}

/** Starts fully connected nodes and waits until each is in the others' DHT routing tables. */
export async function startConnectedNodes(
  count: number,
  init: Partial<Libp2pMeshInit> = {},
): Promise<Libp2pMesh[]> {
  const nodes = Array.from({ length: count }, () => createLoopbackNode(init))
  await Promise.all(nodes.map((node) => node.start()))
  await connectAllPairs(nodes)
  return nodes
}

/** Connects every pair of nodes and waits until each is in the others' DHT routing tables. */
export async function connectAllPairs(nodes: readonly Mesh[]): Promise<void> {
  for (const [i, node] of nodes.entries()) {
    for (const other of nodes.slice(i + 1)) await node.dial(other.addresses()[0] as string)
  }
  for (const node of nodes) {
    await eventually(
      async () => (await node.closestPeers(new Uint8Array(1), nodes.length)).length >= nodes.length - 1,
    )
  }
}

export function randomNodeId(): NodeId {
  return createIdentity(systemRandom).id
}
