import { type NodeId, silentLogger } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { openDatabase, PERSONALITY_MIGRATIONS } from '@askee/store'
import { createRelationshipStore } from '../src/index.ts'

export const toNodeId = (name: string): NodeId => name as NodeId

/** Creates an in-memory relationship store on a virtual clock. */
export function createTestRelationshipStore(
  time = new VirtualTime(1_790_000_000_000),
  temper = { paranoia: 0, patience: 0.5 },
) {
  const database = openDatabase(':memory:', PERSONALITY_MIGRATIONS)
  const parts = { database, clock: time, timers: time, logger: silentLogger }
  const open = () => createRelationshipStore({ ...parts, temper: () => temper })
  return { time, open, relationships: open() }
}
