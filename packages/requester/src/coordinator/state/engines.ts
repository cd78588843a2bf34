import type { CoordinatorConfig, CoordinatorState, NodeRecord } from './state.ts'
import type { OpenTask } from './task.ts'
import type { EngineName } from './types.ts'
import { countMissingReplicas, groupVotes, type Leases, leasesByStage } from './votes.ts'

type HasEngine = Pick<NodeRecord, 'engine'>

/** Returns the engine that all the given nodes or leases report, or null if they report several or none. */
export function findSharedEngine(all: Iterable<HasEngine>): EngineName | null {
  let only: EngineName | null = null
  for (const { engine } of all) {
    if (only !== null && engine !== null && engine !== only) return null
    only ??= engine
  }
  return only
}

/** Whether the given nodes or leases cover as many engines as the campaign requires. Unknown engines do not count. */
export function meetsEnginePolicy(
  { engines }: Pick<CoordinatorConfig, 'engines'>,
  all: readonly HasEngine[],
): boolean {
  if (engines !== 'diverse') return true
  const first = all.find(({ engine }) => engine !== null)?.engine
  return all.some(({ engine }) => engine !== null && engine !== first)
}

/**
 * In a diverse campaign, returns the engine that the task's next replica must not use, or null. That engine is one of:
 * - the engine on which the referee ran the task
 * - the engine that produced all of f+1 equal votes
 * - the engine that all other replicas use, when only one replica is left to assign
 */
export function excludedEngine(state: CoordinatorState, task: OpenTask): EngineName | null {
  if (state.config.engines !== 'diverse') return null
  if (task.reference !== null) return task.reference.engine
  const { live, committed, asked, revealed } = leasesByStage(state, task)
  const agreed = findSoleQuorumEngine(state.config, revealed)
  if (agreed !== null || countMissingReplicas(state, task) > 1) return agreed
  return findSharedEngine([...live, ...committed, ...asked, ...revealed])
}

/** If a diverse campaign has f+1 equal votes that all come from one engine, returns that engine; otherwise null. */
export function findSoleQuorumEngine(config: CoordinatorConfig, revealed: Leases): EngineName | null {
  if (config.engines !== 'diverse') return null
  const leading = groupVotes(revealed)[0] ?? []
  return leading.length > config.f ? findSharedEngine(leading) : null
}

/** Whether the node's engine is allowed. `barred` is the result of `excludedEngine`. */
export function isEngineAllowed(node: HasEngine, barred: EngineName | null): boolean {
  return barred === null || node.engine !== barred
}

export function describeMissingEngine(engine: EngineName): string {
  return `needs an engine other than ${engine}`
}

/** Explains that a task is undecidable because two different results have f+1 votes each. */
export function describeConflictingQuorums(one: readonly HasEngine[], other: readonly HasEngine[]): string {
  const engines = [findSharedEngine(one), findSharedEngine(other)]
  const differ = engines[0] !== engines[1] && !engines.includes(null)
  return differ
    ? `the engines disagree: ${engines.join(' and ')} have f+1 votes each for different results, so either an engine or more than f computers are faulty`
    : 'two different results have f+1 votes each: more than f computers are faulty'
}
