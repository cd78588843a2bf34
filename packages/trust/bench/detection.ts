import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { type NodeId, silentLogger, systemRandom, type TaskId } from '@askee/core'
import { benchmarkSize, VirtualTime } from '@askee/core/testing'
import { DAY } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import { type Database, openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import { createTrustStore, type TrustStore } from '@askee/trust'
import { signNotice } from '../src/notices/notice.ts'
import { NoticeStore } from '../src/notices/notice-store.ts'

/** Number of observations per node. */
const SEEN = 10
/** One in this many nodes gives a wrong result. */
const FAULTY = 100

/**
 * Creates an in-memory trust store and records results for `nodes` different nodes. Each liar gets its own notice, which a
 * follower verifies and applies.
 * @param after called after each observation
 */
function observe(
  nodes: number,
  after?: (store: TrustStore) => void,
): { store: TrustStore; database: Database } {
  const time = new VirtualTime()
  const database = openDatabase(':memory:', TRUST_MIGRATIONS)
  const store = createTrustStore({ database, clock: time, timers: time, logger: silentLogger })
  const followerDatabase = openDatabase(':memory:', TRUST_MIGRATIONS)
  const ports = { clock: time, timers: time, logger: silentLogger }
  const trust = createTrustStore({ ...ports, database: followerDatabase })
  const issuer = createIdentity(systemRandom)
  const follower = new NoticeStore({ ...ports, trust, self: 'follower' as NodeId, fleet: () => [issuer.id] })
  follower.load()
  let at = time.now()
  const unsubscribe = store.onExposed((node) => {
    follower.add(signNotice(issuer, at++, [{ node, zone: 'quarantined', until: at + DAY, hasProof: false }]))
  })
  for (let i = 0; i < nodes; i++) {
    const node = `${i}`.padStart(52, 'n') as NodeId
    for (let seen = 1; seen <= SEEN; seen++) {
      if (seen < SEEN || i % FAULTY > 0) store.observe(node, 'right')
      else
        store.accuse(node, { offence: 'wrong-result', task: 'c/1' as TaskId, judges: [], isRefereed: true })
      after?.(store)
    }
  }
  // Writes what is still pending.
  void store.stop()
  void trust.stop()
  unsubscribe()
  followerDatabase.close()
  return { store, database }
}

/** Returns the CPU milliseconds that it takes to record results for `nodes` different nodes. */
function timeOf(nodes: number, after?: (store: TrustStore) => void): number {
  const before = process.cpuUsage()
  observe(nodes, after).database.close()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1000
}

export interface DetectionFigures {
  /** CPU milliseconds to record one observation in a store of 500 nodes, including the zone decision and the database write. */
  readonly observation: number
  /** How CPU time grows from 1,000 to 100,000 nodes, as the slope on a log-log plot: 1 is linear, 2 is quadratic. */
  readonly slope: number
  /** For comparison: CPU milliseconds per observation in a store of 100 nodes, if every observation re-evaluates all nodes. */
  readonly anew: number
  readonly anewSlope: number
}

/** Measures the CPU cost of finding nodes that give wrong results (M-9). Takes about ten seconds. */
export function measureDetectionCost(): DetectionFigures {
  // Warms up the compiler.
  timeOf(benchmarkSize(5000, 10))
  const best = (nodes: number): number => Math.min(timeOf(nodes), timeOf(nodes), timeOf(nodes))
  const [few = 0, many = 0] = [25, 100].map((nodes) => timeOf(nodes, (store) => store.list()))
  return {
    observation: best(500) / (500 * SEEN),
    slope: Math.log(timeOf(benchmarkSize(100_000, 10)) / best(1000)) / Math.log(100),
    anew: many / (100 * SEEN),
    anewSlope: Math.log(many / few) / Math.log(4),
  }
}

/** Measures the heap and database size, in megabytes, of a trust store that has loaded `nodes` nodes (M-10). */
export function measureTrustStoreSize(nodes: number): number {
  setFlagsFromString('--expose-gc')
  const collect: () => void = runInNewContext('gc')
  collect()
  const before = process.memoryUsage().heapUsed
  const { store, database } = observe(nodes)
  const known = store.list()
  collect()
  const heap = process.memoryUsage().heapUsed - before
  const pages = database
    .prepare('SELECT page_count * page_size FROM pragma_page_count, pragma_page_size')
    .pluck()
    .get()
  database.close()
  return known.length === nodes ? (heap + Number(pages)) / 1e6 : Number.NaN
}
