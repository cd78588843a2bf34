/** A Web Worker that runs the ports' acceptance suites on the browser adapters. test/tab starts it. */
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

/** Tabs cannot listen, so they reach each other through a relay. */
function createRelayedNetwork(relay: string): MeshTestNetwork {
  const nodes: Mesh[] = []
  return {
    async start(count, topics) {
      while (nodes.length < count) {
        const blocks = await openBrowserBlockStore(await createFolder(), GIB)
        const node = createLibp2pMesh(
          { ...ports, identity: createIdentity(ports.random), blocks },
          { network: 'local', listen: [], bootstrap: [relay], mdns: 'off', relayClient: 'on', topics },
        )
        await node.start()
        await eventually(() => node.addresses().length > 0)
        for (const other of nodes) await node.dial(other.addresses()[0] as string)
        nodes.push(node)
      }
      return nodes
    },
    strangerId: () => createIdentity(ports.random).id,
    stop: async () => void (await Promise.all(nodes.map((node) => node.stop()))),
  }
}

const SUITES = {
  executor: () => registerExecutorTests('browser', () => createBrowserExecutor(ports)),
  storage: registerStorageTests,
  mesh: (relay: string) =>
    defineMeshAcceptanceTests({ describe, it, expect, beforeAll, afterAll }, 'browser', () =>
      createRelayedNetwork(relay),
    ),
  async modules() {
    const executor = createBrowserExecutor(ports)
    await executor.start()
    const cases = (await (await fetch(`${location.origin}/modules.json`)).json()) as KnownAnswers[]
    for (const one of cases) it(one.name, () => assertEngineAgrees(executor, [{ ...one, mayFault: false }]))
  },
}

self.onmessage = async ({ data: [suite, relay] }: MessageEvent<[keyof typeof SUITES, string]>): Promise<void> => {
  try {
    await downloadAssets(location.origin)
    await SUITES[suite](relay)
    postMessage(await runTests())
  } catch (error) {
    reportError(error)
  }
}
