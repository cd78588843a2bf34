import { silentLogger, systemClock, systemRandom, systemTimers } from '@askee/core'
import { createLibp2pMesh } from '@askee/network'
import type { MeshFactory } from '../../packages/requester/bench/coordination.ts'

/** Real libp2p nodes over TCP loopback. They connect to `bootstrap`, or else to the first node. */
export function libp2pMeshFactory(bootstrap: readonly string[] = []): MeshFactory {
  let first = bootstrap
  return {
    async create(identity, topics, blocks) {
      const mesh = createLibp2pMesh(
        {
          identity,
          blocks,
          clock: systemClock,
          timers: systemTimers,
          random: systemRandom,
          logger: silentLogger,
        },
        {
          network: 'local',
          listen: ['/ip4/127.0.0.1/tcp/0'],
          bootstrap: first,
          mdns: 'off',
          topics,
        },
      )
      await mesh.start()
      if (first.length === 0) first = mesh.addresses()
      else await mesh.dial(first[0]!)
      return mesh
    },
  }
}
