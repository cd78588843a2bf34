import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { Executor } from '../executor.ts'
import { registerTaskControlTests, type TestExecutorFactory } from './acceptance-control.ts'
import { registerLimitTests } from './acceptance-limits.ts'
import { registerSharedDataTests } from './acceptance-shared.ts'
import { registerStepwiseTaskTests } from './acceptance-stepwise.ts'
import { executeToOutcome, formatOutcome, type RequestOverrides } from './run.ts'
import { TRAP_CASES } from './trap-cases.ts'
import { buildManuallyMeteredTask } from './wat.ts'

/**
 * Registers the acceptance suite that every Executor must pass. `makeExecutor` returns an unstarted executor, which the suite
 * starts and stops.
 *
 * @param scope `process` skips the tests of results and of stepwise tasks. Use it if other tests already cover the engine
 */
export function registerExecutorTests(
  name: string,
  makeExecutor: TestExecutorFactory,
  scope: 'all' | 'process' = 'all',
): void {
  describe(`executor acceptance: ${name}`, () => {
    const executor = makeExecutor()
    beforeAll(() => executor.start())
    afterAll(() => executor.stop())

    if (scope === 'all') {
      describeResults(executor)
      registerStepwiseTaskTests(executor)
    }
    registerSharedDataTests(executor)
    registerLimitTests(executor)
    registerTaskControlTests(executor, makeExecutor)
  })
}

function describeResults(executor: Executor): void {
  const run = async (module: Uint8Array, changes?: RequestOverrides) =>
    formatOutcome(await executeToOutcome(executor, module, changes))

  for (const { name, trap, module, fuel } of TRAP_CASES) {
    it(`WSM-1 gives the trap ${trap} for ${name}`, async () => {
      const changes = fuel === undefined ? {} : { limits: { fuel } }
      const outcome = await executeToOutcome(executor, await module(), changes)
      expect(outcome).toMatchObject({ kind: 'completed', result: { trap } })
    })
  }

  it('WSM-1 passes the input to the task and returns its output', async () => {
    const module = await buildManuallyMeteredTask(`
      (drop (call $input_read (i32.const 0) (i32.const 1) (call $input_size)))
      (call $output_write (i32.const 0) (call $input_size))
      (call $output_write (i32.const 0) (i32.const 0))`)
    expect(await run(module, { input: Uint8Array.of(9, 8, 7) })).toBe('080700 null 0')
  })

  it('WSM-1 input_read returns how many bytes it copied, even if asked for more than the input has', async () => {
    const read = (at: number, from: number, length: number) =>
      `(i32.store8 (i32.const ${at}) (call $input_read (i32.const 100) (i32.const ${from}) (i32.const ${length})))`
    const module = await buildManuallyMeteredTask(`
      ${read(0, 0, 2)} ${read(1, 2, 5)} ${read(2, 3, 5)} ${read(3, -1, 5)}
      (call $output_write (i32.const 0) (i32.const 4))`)
    expect(await run(module, { input: Uint8Array.of(1, 2, 3) })).toBe('02010000 null 0')
  })

  it('WSM-1 keeps the output from before a trap', async () => {
    const module = await buildManuallyMeteredTask(`
      (i32.store (i32.const 0) (i32.const 0x04030201))
      (call $output_write (i32.const 0) (i32.const 4)) (call $burn (i64.const 5)) unreachable`)
    expect(await run(module)).toBe('01020304 unreachable 5')
  })

  it('WSM-1 discards a write that exceeds the output limit and keeps earlier output', async () => {
    const module = await buildManuallyMeteredTask(`
      (i32.store (i32.const 0) (i32.const 0x04030201))
      (call $output_write (i32.const 0) (i32.const 3)) (call $output_write (i32.const 0) (i32.const 3))`)
    expect(await run(module, { limits: { outputBytes: 5 } })).toBe('010203 output-too-large 0')
  })

  it('WSM-4 reports the exact fuel used, or the fuel limit if the task runs out of fuel', async () => {
    const burn = await buildManuallyMeteredTask('(call $burn (i64.const 1234))')
    expect(await run(burn)).toBe(' null 1234')
    expect(await run(burn, { limits: { fuel: 1234n as never } })).toBe(' null 1234')
    expect(await run(burn, { limits: { fuel: 1233n as never } })).toBe(' out-of-fuel 1233')
  })

  it('WSM-4 reports fuel between 0 and the limit, even if a module tampers with its fuel counter', async () => {
    const gains = await buildManuallyMeteredTask('(call $burn (i64.const -50))')
    expect(await run(gains)).toBe(' null 0')
    const quiet = await buildManuallyMeteredTask('(global.set $fuel (i64.const -1))')
    expect(await run(quiet)).toBe(' out-of-fuel 1000000000000')
  })

  it('WSM-1 running out of host memory in memory.grow is a fault, not a result', async () => {
    const module = await buildManuallyMeteredTask('(global.set $stack (i32.const 0x80000000)) unreachable')
    expect(await run(module)).toBe('fault/host-memory')
  })

  it('WSM-1 a native stack overflow is a fault, not a result', async () => {
    const module = await buildManuallyMeteredTask('(call $deep)', '(func $deep (call $deep) (call $deep))')
    expect(['fault/engine', 'fault/child-died']).toContain(await run(module))
  })

  it('WSM-1 concurrent tasks are isolated from each other', async () => {
    const module = await buildManuallyMeteredTask(`
      (drop (call $input_read (i32.const 0) (i32.const 0) (i32.const 4)))
      (call $burn (i64.load32_u (i32.const 0))) (call $output_write (i32.const 0) (i32.const 4))`)
    const numbers = [1, 2, 3, 4, 5]
    const outcomes = await Promise.all(
      numbers.map((one) => run(module, { input: Uint8Array.of(one, 0, 0, 0) })),
    )
    expect(outcomes).toEqual(numbers.map((one) => `0${one}000000 null ${one}`))
  })

  it('WSM-2 reports a fault for a module that is not instrumented', async () => {
    const good = await buildManuallyMeteredTask('')
    const [magic, flipped] = [Uint8Array.of(0, 0x61, 0x73, 0x6d), good.map((byte) => byte ^ 1)]
    for (const module of [new Uint8Array(0), magic, good.subarray(0, -3), flipped])
      expect(await run(module)).toBe('fault/module')
  })

  it('WSM-2 refuses a module with a function body that fails validation', async () => {
    const module = await buildManuallyMeteredTask('(drop (i32.const 5))')
    // `i32.const 5; drop; end` becomes `i32.const 5; end; end`.
    const at = Buffer.from(module).lastIndexOf(Buffer.from([0x41, 5, 0x1a, 0x0b]))
    expect(await run(module.with(at + 2, 0x0b))).toBe('fault/module')
  })

  it('WSM-1 delivers log lines escaped and truncated, without affecting the result', async () => {
    const module = await buildManuallyMeteredTask(
      '(call $log (i32.const 0) (i32.const 9)) (call $log (i32.const 0) (i32.const 60000)) (call $log (i32.const 0) (i32.const 60000))',
      '(data (i32.const 0) "a\\1b[2J\\0a\\c2\\9bz")',
    )
    const lines: string[] = []
    expect(await run(module, { onLog: (line) => lines.push(line) })).toBe(' null 0')
    expect(lines[0]).toBe('a\\u{1b}[2J\\u{a}\\u{9b}z')
    expect(lines.length).toBe(3)
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(6 * 4096)
  })

  it('GOV-7 truncates a flood of log lines without stopping the task', async () => {
    const module = await buildManuallyMeteredTask(`(local i32)
      (loop $again (call $log (i32.const 0) (i32.const 0))
        (br_if $again (i32.lt_u (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const 100000))))`)
    let lines = 0
    expect(await run(module, { onLog: () => (lines += 1) })).toBe(' null 0')
    expect(lines).toBe(4096)
  })
}
