import { DEFAULT_RUN_OPTIONS } from '@askee/jobs'
import type { AssuranceMode, EnginePolicy } from '@askee/requester'
import type { ExecutionLimits, ExecutorPolicy } from '@askee/sandbox'
import { DEFAULT_FAULTS, type FaultKind } from '@askee/simulator/faults'
import type { RefereeOptions } from '../commands/options.ts'
import { usageError } from '../exit.ts'

/** The largest f that a manifest allows (see packages/compute-protocol). */
export const MAX_TOLERATED_LIARS = 10
/** Maximum number of real agents, each of which has its own processes. */
const MAX_AGENTS = 64

/** The default of `askee run`. */
export const DEFAULT_ASSURANCE: AssuranceMode = DEFAULT_RUN_OPTIONS.assurance

/** The number of faulty nodes, as a count or a percentage. */
export type FaultyNodesOption = number | { readonly percent: number }

/** @throws AskeeError `cli/usage` if there are more faulty nodes than `nodes` */
export function resolveFaultyNodeCount(nodes: number, faulty: FaultyNodesOption): number {
  if (typeof faulty === 'object') return Math.round((nodes * faulty.percent) / 100)
  if (faulty > nodes) throw usageError(`--faulty ${faulty} is more than --nodes ${nodes}`)
  return faulty
}

/** User-supplied modules to run instead of the built-in workloads. */
export interface UserSuppliedModules {
  readonly files: readonly string[]
  readonly inputs: readonly string[]
  readonly limits: ExecutionLimits
  readonly stack: 'usual' | 'deep'
}

export interface SimulationOptions extends RefereeOptions {
  /** Number of workers. The requester is an additional agent. */
  readonly nodes: number
  readonly faulty: number
  readonly f: number
  readonly faults: readonly FaultKind[]
  /** Names of workloads; empty when modules are given. */
  readonly workloads: readonly string[]
  readonly modules?: UserSuppliedModules
  readonly seed: number
  /** The executor that computes the expected results. The agents use it too, unless two different engines must agree. */
  readonly executor: ExecutorPolicy
  readonly engines: EnginePolicy
  readonly assurance: AssuranceMode
  /** Number of tasks per input. */
  readonly rounds: number
}

/**
 * Validates the command-line options and fills in defaults.
 * @throws AskeeError `cli/usage` if they conflict
 */
export function parseSimulationOptions(
  given: RefereeOptions & {
    nodes: number
    faulty: FaultyNodesOption
    f?: number
    faults?: readonly FaultKind[]
    workload?: readonly string[]
    module?: readonly string[]
    input?: readonly string[]
    seed: number
    executor?: ExecutorPolicy
    engines?: EnginePolicy
    assurance?: AssuranceMode
    rounds?: number
    deepStack?: boolean
  },
  known: readonly string[],
  limits: ExecutionLimits,
): SimulationOptions {
  const { nodes, seed } = given
  if (nodes > MAX_AGENTS)
    throw usageError(`--nodes ${nodes}: at most ${MAX_AGENTS} real agents; with --virtual there can be more`)
  const faulty = resolveFaultyNodeCount(nodes, given.faulty)
  const f = given.f ?? Math.max(1, faulty)
  if (f > MAX_TOLERATED_LIARS)
    throw usageError(
      `f = ${f}: at most ${MAX_TOLERATED_LIARS} wrong answers per task can be tolerated; give --f`,
    )
  if (f + 1 > nodes) {
    throw usageError(
      `f = ${f} needs at least ${f + 1} computers to agree, and ${2 * f + 1} to vote in full; --nodes is ${nodes}`,
    )
  }
  const { executor = 'best', engines = 'any', assurance = DEFAULT_ASSURANCE, rounds = 1 } = given
  if (engines === 'diverse' && nodes < 2) throw usageError('--engines diverse needs at least 2 computers')
  if (engines === 'diverse' && executor !== 'best') {
    throw usageError(
      `--engines diverse needs computers with different engines, but --executor ${executor} gives them all the same one; leave it out`,
    )
  }
  if (given.module !== undefined && given.workload !== undefined)
    throw usageError('--module and --workload cannot be combined')
  if (given.input !== undefined && given.module === undefined) throw usageError('--input needs --module')
  for (const name of given.workload ?? [])
    if (!known.includes(name)) throw usageError(`no workload "${name}"; there are: ${known.join(', ')}`)
  const stack = given.deepStack === true ? 'deep' : 'usual'
  return {
    nodes,
    faulty,
    f,
    faults: given.faults ?? DEFAULT_FAULTS,
    workloads: given.module === undefined ? (given.workload ?? known) : [],
    ...(given.module && { modules: { files: given.module, inputs: given.input ?? [], limits, stack } }),
    seed,
    executor,
    engines,
    assurance,
    ...(given.referee === false && { referee: false }),
    ...(given.refereeBudget !== undefined && { refereeBudget: given.refereeBudget }),
    rounds,
  }
}

/** Warns if too few nodes are honest to decide a task. It is not an error, because some faulty nodes return correct results. */
export function honestNodeShortageWarning(
  options: Pick<SimulationOptions, 'nodes' | 'faulty' | 'f'>,
): string | null {
  const { nodes, faulty, f } = options
  if (nodes - faulty > f) return null
  return (
    `warning: f = ${f} needs ${f + 1} equal answers, but only ${nodes - faulty} of ${nodes} computers are honest. ` +
    `Tasks may stay undecided until their deadline. Use --nodes ${faulty + f + 1}, or a smaller --faulty.`
  )
}

/** Returns the executor that a node uses. If two different engines must agree, nodes alternate between wasmtime and V8. */
export function selectNodeExecutor(
  { engines, executor }: Pick<SimulationOptions, 'engines' | 'executor'>,
  node: number,
): ExecutorPolicy {
  if (engines === 'any') return executor
  return node % 2 === 0 ? 'native' : 'v8'
}

/**
 * Assigns fault kinds to the faulty nodes, so that every requested kind occurs. If there are at least as many nodes as kinds,
 * each node gets one kind. Otherwise a node may get several kinds, and picks one of them for each task.
 */
export function faultsByNode(
  options: Pick<SimulationOptions, 'faulty' | 'faults'>,
): readonly (readonly FaultKind[])[] {
  const kinds = [...new Set(options.faults)]
  return Array.from({ length: options.faulty }, (_, node) => {
    if (options.faulty >= kinds.length) return [kinds[node % kinds.length] as FaultKind]
    return kinds.filter((_kind, i) => i % options.faulty === node)
  })
}
