import { type Mesh, systemClock, systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import type { Libp2pMesh, Libp2pMeshComponents, Libp2pMeshInit } from '@askee/network'
import { MemoryDatastore } from 'datastore-core'
import { onTestFinished } from 'vitest'
import { type AskeeLibp2pNode, createLibp2pNode, type Libp2pNodeComponents } from '../src/libp2p-node.ts'
import { createLoopbackNode } from './nodes.ts'

/** Starts a loopback node that is stopped when the test ends. */
export async function startNode(...args: Parameters<typeof createLoopbackNode>): Promise<Libp2pMesh> {
  const node = createLoopbackNode(...args)
  await node.start()
  onTestFinished(() => node.stop())
  return node
}

/** Starts a node that accepts no connections, like one behind a router. */
export function startLeaf(
  init: Partial<Libp2pMeshInit> = {},
  components: Partial<Libp2pMeshComponents> = {},
): Promise<Libp2pMesh> {
  return startNode({ listen: [], dht: 'client', minimumPeers: 0, ...init }, components)
}

/** Starts a libp2p node with the mesh's options, but without the mesh's connection management. */
export async function startLibp2pNode(
  init: Partial<Libp2pMeshInit> = {},
  components: Partial<Libp2pNodeComponents> = {},
): Promise<AskeeLibp2pNode> {
  const node = await createLibp2pNode(
    {
      ...{ identity: createIdentity(systemRandom), clock: systemClock, datastore: new MemoryDatastore() },
      ...{ gater: {}, topics: new Map(), direct: undefined, onMulticast: () => {} },
      ...components,
    },
    {
      network: 'local',
      listen: [],
      mdns: 'off',
      relayClient: 'on',
      dht: 'client',
      topics: new Map(),
      ...init,
    },
  )
  await node.start()
  onTestFinished(() => node.stop())
  return node
}

export function addressOf(node: Mesh): string {
  return node.addresses()[0] as string
}
