/**
 * Real tasks with known answers, for demonstrations, for tests, and as examples of how to write a task.
 *
 * A workload is a module (source in `assembly/`, written with the kit in `assembly/kit/`) and a plan that creates its
 * inputs and combines its outputs into an answer, round by round:
 *
 *     const { moduleName, plan, expected } = WORKLOADS.get('primes')!
 *     const module = await loadModule(moduleName)
 *     const answer = await runWorkloadPlan(plan('small'), (inputs) => runOnTheMesh(module, inputs))
 *     // answer === expected('small')
 */
import { smithWaterman } from './data-processing/smith-waterman.ts'
import { wordHistogram } from './data-processing/word-histogram.ts'
import { collatz } from './scientific/collatz.ts'
import { factorsWorkload } from './scientific/factors.ts'
import { lennardJones } from './scientific/lennard-jones.ts'
import { lucasLehmer } from './scientific/lucas-lehmer.ts'
import { nQueens } from './scientific/n-queens.ts'
import { primesWorkload, twinPrimesWorkload } from './scientific/primes.ts'
import { softmaxRegression } from './training/softmax-regression.ts'
import { MODULE_MEMORY_BYTES, type Workload } from './workload.ts'

export { loadModule } from './load-module.ts'
export {
  runWorkloadPlan,
  type Workload,
  type WorkloadKind,
  type WorkloadPlan,
  type WorkloadResourceLimits,
  type WorkloadSize,
} from './workload.ts'

/** All workloads by name, in the order in which they are shown. */
export const WORKLOADS: ReadonlyMap<string, Workload> = new Map(
  [
    primesWorkload,
    twinPrimesWorkload,
    nQueens,
    collatz,
    lucasLehmer,
    factorsWorkload,
    lennardJones,
    smithWaterman,
    wordHistogram,
    softmaxRegression,
  ].map((workload) => [workload.name, workload]),
)

/** Example tasks whose answers are quick to verify, their checkers, and the practice project's picture. */
const EXAMPLES = ['split', 'matrix-product', 'check-matrix-product', 'satisfy', 'check-satisfy', 'mandelbrot']

/** Every bundled module by name, with its memory limit in bytes. */
export const MODULES: ReadonlyMap<string, number> = new Map([
  ...[...WORKLOADS.values()].flatMap(({ moduleName, checkerName = moduleName, resources }) =>
    [moduleName, checkerName].map((name) => [name, resources.memoryBytes] as const),
  ),
  ...EXAMPLES.map((name) => [name, MODULE_MEMORY_BYTES] as const),
])
