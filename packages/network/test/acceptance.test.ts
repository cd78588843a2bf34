import type { Mesh } from '@askee/core'
import { defineMeshAcceptanceTests } from '@askee/core/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { randomNodeId, startConnectedNodes } from './nodes.ts'

defineMeshAcceptanceTests({ describe, it, expect, beforeAll, afterAll }, 'the mesh over libp2p', () => {
  const nodes: Mesh[] = []
  return {
    async start(count, topics) {
      nodes.push(...(await startConnectedNodes(count, { topics })))
      return [...nodes]
    },
    strangerId: randomNodeId,
    async stop() {
      await Promise.all(nodes.map((node) => node.stop()))
    },
  }
})
