import { type NodeId, silentLogger, systemRandom } from '@askee/core'
import { benchmarkSize, VirtualTime } from '@askee/core/testing'
import { openDatabase, PERSONALITY_MIGRATIONS } from '@askee/store'
import {
  createGenesis,
  createRelationshipStore,
  type RelationshipStore,
  signAnnouncement,
  verifyAnnouncement,
} from '../src/index.ts'

export interface RelationshipStoreFigures {
  /** Number of stored personalities for which a lookup by personality id returns the right node. */
  readonly kept: number
  /** CPU milliseconds to create, announce, verify and store one personality. */
  readonly each: number
  /** Cache hit rate in percent when few partners are active. */
  readonly hits: number
  /** Cache hit rate in percent when all partners are equally active. */
  readonly scattered: number
}

const INTERACTIONS = benchmarkSize(50_000, 100)
/** On average, one interaction in this many is with a randomly chosen partner instead of an active partner. */
const RANDOM_PARTNER_ONE_IN = 20

/**
 * Measures one agent that stores `count` relationships.
 * @param active number of active partners; less than the cache's capacity
 */
export function measureRelationshipStore(count: number, active: number): RelationshipStoreFigures {
  const time = new VirtualTime()
  const relationships = createRelationshipStore({
    database: openDatabase(':memory:', PERSONALITY_MIGRATIONS),
    temper: () => ({ paranoia: 0.5, patience: 0.5 }),
    clock: time,
    timers: time,
    logger: silentLogger,
  })
  const nodes = Array.from({ length: count }, (_, i) => `node ${i}` as NodeId)
  const before = process.cpuUsage()
  const personalities = nodes.map((node) => {
    relationships.observe(node, 'finished')
    const announced = verifyAnnouncement(
      signAnnouncement(createGenesis(systemRandom, time.now()), node, 'self' as NodeId),
    )
    relationships.recognise(announced)
    return announced.personality
  })
  const { user, system } = process.cpuUsage(before)
  return {
    kept: personalities.filter((id, i) => relationships.of(id)?.partner === nodes[i]).length,
    each: (user + system) / 1000 / count,
    hits: hitsOf(
      relationships,
      () => nodes[systemRandom.below(systemRandom.below(RANDOM_PARTNER_ONE_IN) === 0 ? count : active)],
    ),
    scattered: hitsOf(relationships, () => nodes[systemRandom.below(count)]),
  }
}

function hitsOf(relationships: RelationshipStore, next: () => NodeId | undefined): number {
  const before = relationships.use()
  for (let i = 0; i < INTERACTIONS; i++) relationships.observe(next() as NodeId, 'right')
  const { hot, warm } = relationships.use()
  return (100 * (hot - before.hot + warm - before.warm)) / INTERACTIONS
}
