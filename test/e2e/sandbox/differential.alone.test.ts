import { digestOf } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import { instrument, lowerModule } from '@askee/wasm'
import { loadModule, runWorkloadPlan, WORKLOADS, type Workload } from '@askee/workloads'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  createNativeExecutor,
  createPortableExecutor,
  type Executor,
  locateNativeBinaries,
} from '../../../packages/sandbox/src/index.ts'
import { testComponents } from '../../../packages/sandbox/test/quiet-logger.ts'
import {
  buildRequestForSeed,
  findEngineDisagreements,
  generateModuleForSeed,
  runGeneratedTasks,
} from '../../../packages/sandbox/test/support/generated.ts'
import { InstructionStats } from '../../../packages/sandbox/test/support/instruction-stats.ts'
import {
  expectGeneratedTasksResume,
  expectSameResultAfterResume,
} from '../../../packages/sandbox/test/support/migration.ts'
import { formatTwoColumns, OutcomeTally } from '../../../packages/sandbox/test/support/tally.ts'
import { runGeneratedTasksInV8, V8_COMPILERS } from '../../../packages/sandbox/test/support/v8-compilers.ts'
import { compileWat, generateThrowingTask } from '../../../packages/wasm/test/support/exceptions.ts'
import { installOlderNode } from '../../fixtures/older-node.ts'

const binaries = locateNativeBinaries()
/** Seed of the first generated module. Set another to search for new differences between engines. */
const FIRST = Number(process.env.ASKEE_DIFFERENTIAL_SEED ?? 100_000)
const COUNT = Number(process.env.ASKEE_DIFFERENTIAL_COUNT ?? chooseCaseCount(200, 10_000))
const SIZE = chooseCaseCount('small', 'default')
/** Number of seeds per V8 process. */
const BATCH = 500
/**
 * Number of wasmtime tasks that run at once. The number is high because each task gets little CPU time at the lowest priority.
 */
const WIDTH = 12
/** One module in this many is disassembled for the statistics. */
const SAMPLED = 9
/**
 * One module in this many is also checkpointed and resumed on the other engine. Doing that for every module would be slow,
 * because each module then needs seven processes.
 */
const INTERRUPTED = 50
/** Runner start timeout in milliseconds. It is long so that a slow start is not mistaken for an engine difference. */
const START_TIMEOUT = 300_000
const WALL_TIME = 600_000
const TIMEOUT = 7_200_000

const report = (text: string): void => void process.stderr.write(`${text}\n`)
const seedsFrom = (first: number, count: number) => Array.from({ length: count }, (_, index) => first + index)

describe.skipIf('missing' in binaries)('differential testing of engines', () => {
  const executors = new Map<string, Executor>(
    'missing' in binaries
      ? []
      : [
          [
            'wasmtime',
            createNativeExecutor(testComponents, { binaries, spares: WIDTH, startTimeout: START_TIMEOUT }),
          ],
          ...Object.entries(V8_COMPILERS).map(
            ([name, v8Flags]) =>
              [name, createPortableExecutor(testComponents, { v8Flags, niceness: 0 })] as const,
          ),
        ],
  )
  beforeAll(() => Promise.all([...executors.values()].map((executor) => executor.start())))
  afterAll(() => Promise.all([...executors.values()].map((executor) => executor.stop())))

  it(
    'WSM-1 wasmtime and both V8 compilers agree on thousands of generated modules',
    async () => {
      const begun = performance.now()
      const seconds = () => ((performance.now() - begun) / 1000).toFixed(0)
      let done = 0
      const differences: string[] = []
      const tally = new OutcomeTally()
      const census = new InstructionStats()
      while (done < COUNT) {
        const first = FIRST + done
        const count = Math.min(BATCH, COUNT - done)
        const seeds = seedsFrom(first, count)
        const [wasmtime, liftoff, turbofan] = await Promise.all([
          runGeneratedTasks(executors.get('wasmtime')!, seeds, WIDTH),
          runGeneratedTasksInV8(V8_COMPILERS.liftoff, first, count),
          runGeneratedTasksInV8(V8_COMPILERS.turbofan, first, count),
        ])
        expect(wasmtime.size).toBe(count)
        differences.push(...findEngineDisagreements({ wasmtime, liftoff, turbofan }))
        tally.add(wasmtime.values())
        await census.count(seeds.filter((seed) => seed % SAMPLED === 0).map(generateModuleForSeed))
        done += count
        report(`differential: ${done} of ${COUNT}, ${differences.length} differences, ${seconds()} s`)
      }
      const rows = [...census.rows(), ...tally.rows()]
      report(`${done} generated modules on three compilers, ${seconds()} s\n${formatTwoColumns(rows)}`)
      expect(differences).toEqual([])
      // Skip the coverage checks in short runs.
      if (COUNT < 1_000) return
      // Check that the generator still covers many instructions.
      expect(census.kinds).toBeGreaterThan(350)
      expect(tally.traps.get('null')).toBeLessThan(0.8 * done)
      expect(tally.traps.size).toBeGreaterThan(8)
    },
    TIMEOUT,
  )

  it(
    'WSM-7 generated modules stop at random points and resume on the other engine with the same result',
    async () => {
      const engines = { native: executors.get('wasmtime')!, portable: executors.get('turbofan')! }
      await expectGeneratedTasksResume(engines, seedsFrom(FIRST, Math.ceil(COUNT / INTERRUPTED)))
    },
    TIMEOUT,
  )

  it.each(['legacy', 'exnref'] as const)(
    'WSM-8 tasks with %s exceptions resume on the other engine with the same result and fuel',
    async (encoding) => {
      const engines = { native: executors.get('wasmtime')!, portable: executors.get('turbofan')! }
      const { limits, input } = buildRequestForSeed(1)
      let resumed = 0
      for (const seed of seedsFrom(0, chooseCaseCount(2, 6))) {
        const module = lowerModule(compileWat(generateThrowingTask(seed, encoding)))
        resumed += await expectSameResultAfterResume(engines, module, { limits, input }, { seed, stops: 2 })
      }
      expect(resumed).toBeGreaterThan(0)
    },
  )

  it('WSM-1 control: only instrumentation makes an older V8 agree with the present one', async ({ skip }) => {
    if (process.platform !== 'linux') skip('only for Linux')
    const node = await installOlderNode()
    const compare = async (isRaw: boolean): Promise<string[]> => {
      const [liftoff, turbofan, present] = await Promise.all([
        runGeneratedTasksInV8(V8_COMPILERS.liftoff, 100_000, 400, { isRaw, node }),
        runGeneratedTasksInV8(V8_COMPILERS.turbofan, 100_000, 400, { isRaw, node }),
        runGeneratedTasksInV8(V8_COMPILERS.turbofan, 100_000, 400, { isRaw }),
      ])
      expect(liftoff.size).toBe(400)
      return findEngineDisagreements({ liftoff, turbofan, present })
    }
    expect((await compare(true)).length).toBeGreaterThan(0)
    expect(await compare(false)).toEqual([])
  })

  /** Returns the digests of the results of all rounds, and the workload's final answer. */
  async function digestsOn(executor: Executor, workload: Workload): Promise<string[]> {
    const module = await loadModule(workload.moduleName)
    const { bytes } = instrument(module, { abi: 'askee', maxMemoryBytes: workload.resources.memoryBytes })
    const limits = { ...workload.resources, wallTime: WALL_TIME }
    const digests: string[] = []
    const answer = await runWorkloadPlan(workload.plan(SIZE), async (inputs) => {
      const outputs: Uint8Array[] = []
      for (const input of inputs) {
        const { outcome } = await executor.execute({ module: bytes, input, limits })
        const ended = await outcome
        if (ended.kind !== 'completed') throw new Error(`expected a result, received ${ended.kind}`)
        const { output, trap, fuel } = ended.result
        digests.push(`${digestOf(input)} ${digestOf(output)} ${trap} ${fuel}`)
        outputs.push(output)
      }
      return outputs
    })
    return [...digests, answer]
  }

  for (const [name, workload] of WORKLOADS) {
    it(
      `WSM-1 every task of the workload ${name} gives the same result on wasmtime and both V8 compilers`,
      async () => {
        const [wasmtime, ...others] = await Promise.all(
          [...executors.values()].map((executor) => digestsOn(executor, workload)),
        )
        expect(others).toEqual([wasmtime, wasmtime])
        expect(wasmtime?.at(-1)).toBe(workload.expected(SIZE))
      },
      TIMEOUT,
    )
  }
})
