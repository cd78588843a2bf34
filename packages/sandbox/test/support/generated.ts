import { createHash } from 'node:crypto'
import type { Fuel } from '@askee/core'
import { instrument } from '@askee/wasm'
import { generateModule } from '@askee/wasm/testing'
import type { ExecutionRequest, Executor } from '../../src/index.ts'
import { formatOutcome } from '../../src/testing/index.ts'

const INPUT = Uint8Array.from({ length: 40 }, (_, index) => index * 7)
const OUTPUT_BYTES = 65_536
/** An output limit just above the size of a generated module's final write. */
const LITTLE_OUTPUT_BYTES = 1_040
const ENDLESS_CALLS = 1_000_000_000
/** A memory limit that fits every generated module, which declares at most three pages. */
const MEMORY_BYTES = 4 * 65_536

/**
 * Generates the module for a seed. Even seeds export `run` and odd seeds `step`. Every eleventh module may recurse without bound.
 */
export function generateModuleForSeed(seed: number): Uint8Array {
  const entry = seed % 2 === 0 ? 'run' : 'step'
  return generateModule(seed, {
    entry,
    nan: 'seen',
    forOptimizer: seed % 12 === 0,
    ...(seed % 11 === 0 ? { calls: ENDLESS_CALLS } : {}),
  })
}

/**
 * Builds the request for a seed. Every fifth seed gets a low fuel limit and every seventh a low output limit, so that
 * some tasks exceed them.
 */
export function buildRequestForSeed(seed: number): ExecutionRequest {
  // Half of the modules with `run` are converted, and unwind at almost every opportunity.
  const optimize = seed % 8 === 0 ? 'stress' : true
  const { bytes } = instrument(generateModuleForSeed(seed), {
    checkpoints: seed % 4 === 0,
    sliceFuel: 200,
    optimize,
  })
  const fuel = (seed % 5 === 0 ? 1_000n : 10_000_000n) as Fuel
  const outputBytes = seed % 7 === 0 ? LITTLE_OUTPUT_BYTES : OUTPUT_BYTES
  const limits = { fuel, memoryBytes: MEMORY_BYTES, outputBytes, wallTime: 600_000 }
  return { module: bytes, input: INPUT, limits }
}

/**
 * Prefixes a task's outcome with its module's digest. If the generator is edited during a test run, this shows that the modules
 * differed, not the engines.
 */
export function prefixWithModuleDigest(module: Uint8Array, answer: string): string {
  return `${createHash('sha256').update(module).digest('hex').slice(0, 12)} ${answer}`
}

/** Runs the task generated from each seed on `executor`, `width` at a time, and returns their formatted outcomes. */
export async function runGeneratedTasks(
  executor: Executor,
  seeds: readonly number[],
  width: number,
): Promise<Map<number, string>> {
  const answers = new Map<number, string>()
  const waiting = [...seeds]
  const work = async (): Promise<void> => {
    for (let seed = waiting.shift(); seed !== undefined; seed = waiting.shift()) {
      const request = buildRequestForSeed(seed)
      const outcome = await (await executor.execute(request)).outcome
      const answer = outcome.kind === 'fault' ? `${outcome.code}: ${outcome.message}` : formatOutcome(outcome)
      answers.set(seed, prefixWithModuleDigest(request.module, answer))
    }
  }
  await Promise.all(Array.from({ length: width }, work))
  return answers
}

/** Lists the seeds on which the engines disagree, with each answer. */
export function findEngineDisagreements(
  named: Readonly<Record<string, ReadonlyMap<number, string>>>,
): string[] {
  const [first, ...others] = Object.entries(named)
  if (first === undefined) return []
  const differing = [...first[1].keys()].filter((seed) =>
    others.some(([, answers]) => answers.get(seed) !== first[1].get(seed)),
  )
  return differing.map((seed) =>
    [`seed ${seed}`, ...Object.entries(named).map(([name, answers]) => `${name}: ${answers.get(seed)}`)].join(
      '\n  ',
    ),
  )
}
