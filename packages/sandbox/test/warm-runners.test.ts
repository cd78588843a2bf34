import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createStallFreeTime } from '../../core/test/stall-free-time.ts'
import {
  createNativeExecutor,
  createPortableExecutor,
  createSandboxedV8Executor,
  type ExecutionRequest,
  type Executor,
  locateNativeBinaries,
} from '../src/index.ts'
import {
  buildCountdownTask,
  buildExecutionRequest,
  buildInstrumentedTask,
  buildManuallyMeteredTask,
  buildTaskFromInstructions,
  formatOutcome,
} from '../src/testing/index.ts'
import { quietLogger } from './quiet-logger.ts'
import { locateWardenForV8 } from './support/locate-v8.ts'
import { raiseSandboxPriority } from './support/sandbox-priority.ts'

// A runner ends after one idle second, which must not pass while this process stalls.
const time = createStallFreeTime()
const components = { clock: time, timers: time, logger: quietLogger }
const binaries = locateNativeBinaries()
const v8 = locateWardenForV8()
const EXECUTORS: readonly (readonly [string, boolean, () => Executor])[] = [
  [
    'native',
    !('missing' in binaries),
    () => createNativeExecutor(components, { binaries: binaries as never, spares: 0, mostSpares: 0 }),
  ],
  [
    'v8',
    !('missing' in v8),
    () => createSandboxedV8Executor(components, { warden: 'missing' in v8 ? '' : v8.warden, spares: 0 }),
  ],
  ['portable', true, () => createPortableExecutor(components, { spares: 0, niceness: 0 })],
]

/** Reads a /proc file of a process that may have just exited. */
function read(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8').trim()
  } catch {
    return ''
  }
}

/** The runners among this process's descendants, including those started through the helper process. */
function runners(pid = process.pid): number[] {
  const children = read(pid, `task/${pid}/children`).split(' ').filter(Boolean).map(Number)
  const own = children.filter(
    (child) => read(child, 'comm') === 'askee-runner' || /\/main\.cjs\b/.test(read(child, 'cmdline')),
  )
  return [...own, ...children.flatMap((child) => runners(child))]
}

async function untilGone(pids: readonly number[]): Promise<void> {
  while (runners().some((pid) => pids.includes(pid))) await new Promise((resolve) => setTimeout(resolve, 5))
}

const here = EXECUTORS.filter(([, isHere]) => isHere)

describe.runIf(process.platform === 'linux').each(here)(
  'tasks of one series (%s)',
  (_name, _isHere, createExecutor) => {
    const executor = createExecutor()
    let stopRaising = (): void => {}
    beforeAll(() => {
      stopRaising = raiseSandboxPriority()
      return executor.start()
    })
    afterAll(async () => {
      await executor.stop()
      stopRaising()
    })

    const run = async (request: ExecutionRequest) => {
      const execution = await executor.execute(request)
      const outcome = await execution.outcome
      return { summary: formatOutcome(outcome), usage: await execution.usage() }
    }

    it('WSM-7 a paused process is reused only to resume from the checkpoint at which it paused', async () => {
      const base = buildExecutionRequest(await buildCountdownTask(10), {
        input: Uint8Array.of(100),
        series: 'paused',
      })
      const whole = (await run({ ...base, series: 'whole' })).summary
      executor.endSeries?.('whole')
      const stopAt = async (fuel: bigint, resumeFrom?: Uint8Array) => {
        const execution = await executor.execute({
          ...base,
          stopAt: fuel as never,
          ...(resumeFrom && { resumeFrom }),
        })
        const outcome = await execution.outcome
        await execution.usage()
        if (outcome.kind !== 'checkpointed')
          throw new Error(`expected a checkpoint, received ${formatOutcome(outcome)}`)
        return outcome.checkpoint
      }
      const before = runners()
      const started = () => runners().filter((pid) => !before.includes(pid))
      const first = await stopAt(5000n)
      const paused = started()
      expect(paused).toHaveLength(1)
      const second = await stopAt(10_000n, first)
      expect(started()).toEqual(paused)

      expect(await stopAt(10_000n, first)).toEqual(second)
      await untilGone(paused)
      expect((await run({ ...base, resumeFrom: second })).summary).toBe(whole)
      executor.endSeries?.('paused')
      await untilGone(runners())
    })

    it('SBX-1 share a process but see no state from earlier tasks', async () => {
      // Outputs the contents of memory, a new page and a global, then overwrites all three.
      const module = await buildManuallyMeteredTask(
        `(i32.store8 (i32.const 1) (memory.grow (i32.const 1)))
       (i32.store8 (i32.const 2) (i32.load8_u (i32.const 70000)))
       (i32.store8 (i32.const 3) (global.get $left))
       (drop (call $input_read (i32.const 4) (i32.const 0) (i32.const 4)))
       (call $burn (i64.const 7)) (call $output_write (i32.const 0) (i32.const 8))
       (memory.fill (i32.const 0) (i32.const 255) (i32.const 100000)) (global.set $left (i32.const 99))
       (if (i32.eq (call $input_size) (i32.const 1)) (then unreachable))`,
        '(global $left (mut i32) (i32.const 5)) (data (i32.const 0) "\\2a")',
      )
      const request = buildExecutionRequest(module, { series: 'a' })
      const seen = new Set<number>()
      for (const input of [Uint8Array.of(1, 2, 3, 4), Uint8Array.of(9), new Uint8Array(0)]) {
        const { summary } = await run({ ...request, input })
        const read = Buffer.alloc(4)
        read.set(input)
        expect(summary).toBe(`2a010005${read.toString('hex')} ${input.length === 1 ? 'unreachable' : null} 7`)
        for (const pid of runners()) seen.add(pid)
      }
      expect(seen.size).toBe(1)
      executor.endSeries?.('a')
      await untilGone([...seen])
    })

    it('GOV-7 each report only their own CPU time', async () => {
      const module = await buildTaskFromInstructions(
        `(local i32) (if (call $input_size) (then (loop $again
        (br_if $again (i32.lt_u (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const 300000000))))))`,
      )
      const request = buildExecutionRequest(module, { series: 'b' })
      const long = await run({ ...request, input: new Uint8Array(1) })
      const short = await run(request)
      expect(runners()).toHaveLength(1)
      expect(long.usage.cpuTime).toBeGreaterThan(50)
      expect(short.usage.cpuTime).toBeLessThan(long.usage.cpuTime / 4)
      executor.endSeries?.('b')
      await untilGone(runners())
    })

    it.each([
      [2048, 5],
      [400, 15],
    ])(
      'GOV-7 can each fill %d memory pages, %d times in one process, without exceeding its limit',
      async (pages, rounds) => {
        const module = await buildInstrumentedTask({
          pages: [1, pages],
          body: `(func (export "run") (if (i32.ne (memory.grow (i32.const ${pages - 1})) (i32.const 1)) (then unreachable))
        (memory.fill (i32.const 0) (i32.const 1) (i32.const ${pages * 65_536})))`,
        })
        const request = buildExecutionRequest(module, {
          series: 'much',
          limits: { memoryBytes: pages * 65_536 },
        })
        const seen = new Set<number>()
        for (let round = 0; round < rounds; round++) {
          expect((await run(request)).summary).toMatch(/^ null /)
          for (const pid of runners()) seen.add(pid)
        }
        expect(seen.size).toBe(1)
        executor.endSeries?.('much')
        await untilGone([...seen])
      },
    )

    it('WSM-5 share a process even if they are stepwise', async () => {
      const module = await buildCountdownTask(1)
      for (const length of [3, 1, 2]) {
        const { summary } = await run(
          buildExecutionRequest(module, { series: 'steps', input: Uint8Array.of(length) }),
        )
        expect(summary).toMatch(new RegExp(`^[0-9a-f]{${24 * length}} null `))
      }
      expect(runners()).toHaveLength(1)
      executor.endSeries?.('steps')
      await untilGone(runners())
    })

    it('SBX-1 do not share a process across series, modules or limits, or after a checkpoint request', async () => {
      const module = await buildManuallyMeteredTask('')
      const request = buildExecutionRequest(module, { series: 'c' })
      await run(request)
      const known = new Set(runners())
      expect(known.size).toBe(1)
      const others = [
        { ...request, series: 'd' },
        { ...request, module: await buildManuallyMeteredTask('') },
        buildExecutionRequest(module, { series: 'c', limits: { fuel: 5n as never } }),
      ]
      for (const other of others) {
        await run(other)
        const fresh = runners().filter((pid) => !known.has(pid))
        expect(fresh).toHaveLength(1)
        known.add(fresh[0] ?? 0)
      }

      const stepwise = await buildInstrumentedTask({
        body: '(func (export "step") (result i32) (i32.const 0))',
      })
      const execution = await executor.execute(buildExecutionRequest(stepwise, { series: 'e' }))
      const before = runners()
      await execution.checkpoint()
      expect(formatOutcome(await execution.outcome)).toMatch(/ null /)
      await execution.kill('over')
      expect(runners().length).toBeLessThan(before.length)
    })

    it('CON-5 their process exits when the series ends, or after one second without a task', async () => {
      const module = await buildManuallyMeteredTask('')
      await run(buildExecutionRequest(module, { series: 'f' }))
      const waiting = runners()
      expect(waiting.length).toBeGreaterThan(0)
      await untilGone(waiting)
      expect(await run(buildExecutionRequest(module, { series: 'f' }))).toMatchObject({ summary: ' null 0' })
    })
  },
)
