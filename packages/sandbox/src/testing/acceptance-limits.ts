import { expect, it } from 'vitest'
import type { Executor } from '../executor.ts'
import { buildExecutionRequest, executeToOutcome, formatOutcome } from './run.ts'
import { buildInstrumentedTask, buildManuallyMeteredTask, buildTaskFromInstructions } from './wat.ts'

/** Tests the limits on a task's memory, output and CPU time. */
export function registerLimitTests(executor: Executor): void {
  it('GOV-7 refuses a module whose declared maximum memory exceeds the limit', async () => {
    const module = await buildInstrumentedTask({ pages: [1, 5], body: '(func (export "run"))' })
    expect(formatOutcome(await executeToOutcome(executor, module))).toBe('fault/module')
    const allowed = await executeToOutcome(executor, module, { limits: { memoryBytes: 5 * 65_536 } })
    expect(allowed).toMatchObject({ kind: 'completed', result: { trap: null } })
  })

  it('WSM-1 memory.grow returns -1 beyond the declared maximum', async () => {
    const module = await buildManuallyMeteredTask(`
      (i32.store8 (i32.const 0) (memory.grow (i32.const 3))) (i32.store8 (i32.const 1) (memory.grow (i32.const 1)))
      (call $output_write (i32.const 0) (i32.const 2))`)
    expect(formatOutcome(await executeToOutcome(executor, module))).toBe('01ff null 0')
  })

  it('GOV-7 ends a task at its CPU time limit, not counting throttled time', async () => {
    const module = await buildManuallyMeteredTask('(loop $again (br $again))')
    const execution = await executor.execute(
      buildExecutionRequest(module, { limits: { wallTime: 200, cpuPercent: 30 } }),
    )
    expect(formatOutcome(await execution.outcome)).toBe('fault/wall-time')
    expect((await execution.usage()).cpuTime).toBeGreaterThanOrEqual(200)
  })

  it('GOV-7 stops a task that writes more than the output limit', async () => {
    const module = await buildTaskFromInstructions(
      '(loop $again (call $output_write (i32.const 0) (i32.const 1000)) (br $again))',
    )
    const outcome = await executeToOutcome(executor, module, {
      limits: { outputBytes: 1_500_500, fuel: 1_000_000_000n as never },
    })
    expect(outcome).toMatchObject({ kind: 'completed', result: { trap: 'output-too-large' } })
    expect(outcome.kind === 'completed' && outcome.result.output.byteLength).toBe(1_500_000)
  })

  it('GOV-7 refuses limits out of range', async () => {
    const module = await buildTaskFromInstructions('')
    for (const limits of [
      { fuel: 0n as never },
      { fuel: (2n ** 63n) as never },
      { memoryBytes: -1 },
      { memoryBytes: Number.NaN },
      { outputBytes: 2 ** 40 },
      { processBytes: 1 },
      { wallTime: 0 },
      { wallTime: Number.POSITIVE_INFINITY },
    ]) {
      await expect(executor.execute(buildExecutionRequest(module, { limits }))).rejects.toMatchObject({
        code: 'sandbox/limits',
      })
    }
  })
}
