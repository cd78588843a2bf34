import type { Mesh } from '@askee/core'
import type { Libp2pMesh, Libp2pMeshComponents, Libp2pMeshInit } from '@askee/network'
import { onTestFinished } from 'vitest'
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

export function addressOf(node: Mesh): string {
  return node.addresses()[0] as string
}
