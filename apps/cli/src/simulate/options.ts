import type { Assurance, EnginePolicy } from '@askee/compute'
import type { ExecutionLimits, ExecutorPolicy } from '@askee/sandbox'
import { type FaultKind, USUAL_FAULTS } from '@askee/simulator/faults'
import { usageError } from '../exit.ts'

/** A campaign's largest f (packages/compute, manifest). */
export const MAX_F = 10
/** Real agents, each with processes of its own. */
const MAX_AGENTS = 64

/** Nodes that misbehave: so many, or so much of a hundred. */
export type Faulty = number | { readonly percent: number }

/** @throws AskeeError `cli/usage` when there are not so many */
export function faultyAmong(nodes: number, faulty: Faulty): number {
  if (typeof faulty === 'object') return Math.round((nodes * faulty.percent) / 100)
  if (faulty > nodes) throw usageError(`--faulty ${faulty} is more than --nodes ${nodes}`)
  return faulty
}

/** Modules of the caller's own. */
export interface SimulatedModules {
  readonly files: readonly string[]
  readonly inputs: readonly string[]
  readonly limits: ExecutionLimits
  readonly stack: 'usual' | 'deep'
}

export interface SimulationOptions {
  /** Workers; the requester is one agent more. */
  readonly nodes: number
  readonly faulty: number
  readonly f: number
  readonly faults: readonly FaultKind[]
  /** Names of workloads; empty when modules are given. */
  readonly workloads: readonly string[]
  readonly modules?: SimulatedModules
  readonly seed: number
  /** Of every agent, unless engines must differ, and of the reference. */
  readonly executor: ExecutorPolicy
  readonly engines: EnginePolicy
  readonly assurance: Assurance
  /** How often each input is computed, as so many tasks. */
  readonly rounds: number
}

/**
 * Completes what the command line gave.
 * @throws AskeeError `cli/usage` when the parts contradict each other
 */
export function simulationOptions(
  given: {
    nodes: number
    faulty: Faulty
    f?: number
    faults?: readonly FaultKind[]
    workload?: readonly string[]
    module?: readonly string[]
    input?: readonly string[]
    seed: number
    executor?: ExecutorPolicy
    engines?: EnginePolicy
    assurance?: Assurance
    rounds?: number
    deepStack?: boolean
  },
  known: readonly string[],
  limits: ExecutionLimits,
): SimulationOptions {
  const { nodes, seed } = given
  if (nodes > MAX_AGENTS)
    throw usageError(`--nodes ${nodes}: at most ${MAX_AGENTS} real agents; with --virtual there can be more`)
  const faulty = faultyAmong(nodes, given.faulty)
  const f = given.f ?? Math.max(1, faulty)
  if (f > MAX_F)
    throw usageError(`f = ${f}: at most ${MAX_F} wrong answers per task can be tolerated; give --f`)
  if (f + 1 > nodes) {
    throw usageError(
      `f = ${f} needs at least ${f + 1} nodes to agree, and ${2 * f + 1} to vote in full; --nodes is ${nodes}`,
    )
  }
  const { executor = 'best', engines = 'any', assurance = 'strict', rounds = 1 } = given
  if (engines === 'diverse' && nodes < 2) throw usageError('--engines diverse needs at least 2 nodes')
  if (engines === 'diverse' && executor !== 'best') {
    throw usageError(
      `--engines diverse needs nodes with different engines, but --executor ${executor} gives them all the same one; leave it out`,
    )
  }
  if (given.module !== undefined && given.workload !== undefined) {
    throw usageError('--module and --workload cannot be combined')
  }
  if (given.input !== undefined && given.module === undefined) throw usageError('--input needs --module')
  for (const name of given.workload ?? []) {
    if (!known.includes(name)) throw usageError(`no workload "${name}"; there are: ${known.join(', ')}`)
  }
  return {
    nodes,
    faulty,
    f,
    faults: given.faults ?? USUAL_FAULTS,
    workloads: given.module === undefined ? (given.workload ?? known) : [],
    ...(given.module === undefined
      ? {}
      : {
          modules: {
            files: given.module,
            inputs: given.input ?? [],
            limits,
            stack: given.deepStack === true ? 'deep' : 'usual',
          },
        }),
    seed,
    executor,
    engines,
    assurance,
    rounds,
  }
}

/** A warning where the honest nodes alone cannot decide a task. Some faulty ones are right at times, so the run is not refused. */
export function shortageOf({
  nodes,
  faulty,
  f,
}: Pick<SimulationOptions, 'nodes' | 'faulty' | 'f'>): string | null {
  if (nodes - faulty > f) return null
  return (
    `warning: f = ${f} needs ${f + 1} equal answers, but only ${nodes - faulty} of ${nodes} nodes are honest. ` +
    `Tasks may stay undecided until their deadline. Use --nodes ${faulty + f + 1}, or a smaller --faulty.`
  )
}

/** What a node runs its tasks on: wasmtime and V8 in turn where engines must differ. */
export function executorOfNode(
  { engines, executor }: Pick<SimulationOptions, 'engines' | 'executor'>,
  node: number,
): ExecutorPolicy {
  if (engines === 'any') return executor
  return node % 2 === 0 ? 'native' : 'v8'
}

/**
 * Which faults each faulty node has. With as many nodes as kinds or more, every node has one kind; with fewer, a node has
 * several and draws one for each task, so that every kind asked for takes part.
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
