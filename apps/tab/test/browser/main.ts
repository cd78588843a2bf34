/** A Web Worker that runs the ports' acceptance suites on the browser adapters. test/platform/tab starts it. */
import { type Mesh, silentLogger } from '@askee/core'
import { defineMeshAcceptanceTests, eventually, type MeshTestNetwork } from '@askee/core/testing'
import { GIB } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import { createLibp2pMesh } from '@askee/network'
import { registerExecutorTests } from '@askee/sandbox/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { downloadAssets } from '../../src/assets.ts'
import { PORTS } from '../../src/node/ports.ts'
import { createBrowserExecutor } from '../../src/sandbox/executor.ts'
import { assertEngineAgrees, type KnownAnswers } from '../../src/sandbox/self-test.ts'
import { openBrowserBlockStore } from '../../src/storage/block-store.ts'
import { createFolder, registerStorageTests } from './storage.ts'
import { runTests } from './vitest.ts'

const ports = { ...PORTS, logger: silentLogger }

/** @param server the address of the server that joins WebSockets (websockets.ts) */
function createNetwork(server: string): MeshTestNetwork {
  const nodes: Mesh[] = []
  return {
    async start(count, topics) {
      while (nodes.length < count) {
        const blocks = await openBrowserBlockStore(await createFolder(), GIB)
        const node = createLibp2pMesh(
          { ...ports, identity: createIdentity(ports.random), blocks },
          { network: 'local', listen: [server], mdns: 'off', topics },
        )
        await node.start()
        for (const other of nodes) await node.dial(other.addresses()[0] as string)
        nodes.push(node)
      }
      for (const node of nodes)
        await eventually(async () => (await node.closestPeers(new Uint8Array(1), count)).length === count - 1)
      return nodes
    },
    strangerId: () => createIdentity(ports.random).id,
    stop: async () => void (await Promise.all(nodes.map((node) => node.stop()))),
  }
}

const SUITES = {
  executor: () => registerExecutorTests('browser', () => createBrowserExecutor(ports)),
  storage: registerStorageTests,
  mesh: (server: string) =>
    defineMeshAcceptanceTests({ describe, it, expect, beforeAll, afterAll }, 'browser', () =>
      createNetwork(server),
    ),
  async modules() {
    const executor = createBrowserExecutor(ports)
    await executor.start()
    const cases = (await (await fetch(`${location.origin}/modules.json`)).json()) as KnownAnswers[]
    for (const one of cases) it(one.name, () => assertEngineAgrees(executor, [{ ...one, mayFault: false }]))
  },
}

self.onmessage = async ({
  data: [suite, server],
}: MessageEvent<[keyof typeof SUITES, string]>): Promise<void> => {
  try {
    await downloadAssets(location.origin)
    await SUITES[suite](server)
    postMessage(await runTests())
  } catch (error) {
    reportError(error)
  }
}
