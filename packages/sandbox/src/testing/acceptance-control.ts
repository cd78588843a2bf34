import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import type { Executor, RunningTaskHandle } from '../executor.ts'
import { buildCountdownTask } from './acceptance-stepwise.ts'
import { buildExecutionRequest, executeToOutcome, formatOutcome } from './run.ts'
import { buildManuallyMeteredTask, buildTaskFromInstructions } from './wat.ts'

export type TestExecutorFactory = () => Executor

const FOREVER = '(loop $again (br $again))'

/** Waits until the task has used another `span` milliseconds of CPU time. That can take long, because tasks have low priority. */
async function untilBusyFor(execution: RunningTaskHandle, span: number): Promise<void> {
  const { cpuTime } = await execution.usage()
  while ((await execution.usage()).cpuTime < cpuTime + span) await sleep(20)
}

/** Tests freezing, thawing, killing, usage, progress and stopping the executor. */
export function registerTaskControlTests(executor: Executor, makeExecutor: TestExecutorFactory): void {
  it('SBX-5 a frozen task uses no CPU time and its running time does not advance', async () => {
    const execution = await executor.execute(buildExecutionRequest(await buildManuallyMeteredTask(FOREVER)))
    await untilBusyFor(execution, 60)
    await execution.freeze()
    const before = await execution.usage()
    await sleep(600)
    const after = await execution.usage()
    expect(after.cpuTime - before.cpuTime).toBeLessThanOrEqual(10)
    expect(after.wallTime).toBe(before.wallTime)
    expect(after.frozenTime - before.frozenTime).toBeGreaterThan(500)
    await execution.thaw()
    await untilBusyFor(execution, 60)
    await execution.kill('enough')
    expect(formatOutcome(await execution.outcome)).toBe('killed')
  })

  it('SBX-5 a task gives the same result after many freezes and thaws', async () => {
    const module = await buildCountdownTask(1_000_000)
    const input = Uint8Array.of(40)
    const whole = formatOutcome(await executeToOutcome(executor, module, { input }))
    const execution = await executor.execute(buildExecutionRequest(module, { input }))
    for (let round = 0; round < 50; round++) {
      await Promise.all([execution.freeze(), execution.freeze()])
      await execution.thaw()
    }
    expect(formatOutcome(await execution.outcome)).toBe(whole)
    await execution.freeze()
    await execution.thaw()
  })

  it('SBX-5 kills running and frozen tasks, and reports the reason of the first kill request', async () => {
    const module = await buildManuallyMeteredTask(FOREVER)
    for (const freezeFirst of ['frozen', 'running']) {
      const execution = await executor.execute(buildExecutionRequest(module))
      if (freezeFirst === 'frozen') await execution.freeze()
      await execution.kill('the person came back')
      await execution.kill('again')
      expect(await execution.outcome).toEqual({ kind: 'killed', reason: 'the person came back' })
    }
  })

  it('SBX-5 killing a task that has ended changes nothing', async () => {
    const execution = await executor.execute(buildExecutionRequest(await buildTaskFromInstructions('')))
    const outcome = await execution.outcome
    await execution.kill('late')
    expect(await execution.outcome).toEqual(outcome)
  })

  it('GOV-7 reports processor time and peak memory of the task', async () => {
    const execution = await executor.execute(buildExecutionRequest(await buildManuallyMeteredTask(FOREVER)))
    // Engine start-up counts as CPU time but not as running time, so compare differences.
    const before = await execution.usage()
    await untilBusyFor(execution, 60)
    await execution.kill('enough')
    const usage = await execution.usage()
    expect(usage.cpuTime).toBeGreaterThanOrEqual(before.cpuTime + 60)
    expect(usage.cpuTime - before.cpuTime).toBeLessThan(usage.wallTime - before.wallTime + 1000)
    expect(usage.wallTime).toBeGreaterThan(before.wallTime + 10)
    expect(usage.frozenTime).toBe(0)
    expect(usage.peakMemoryBytes).toBeGreaterThan(1024 * 1024)
  })

  it('WSM-4 reports progress as fuel used, at most ten times a second', async () => {
    const reported: bigint[] = []
    const start = performance.now()
    const request = buildExecutionRequest(await buildCountdownTask(4_000_000), {
      input: Uint8Array.of(200),
      limits: { outputBytes: 10_000 },
      onProgress: ({ fuel }) => reported.push(fuel),
    })
    await (await executor.execute(request)).outcome
    expect(reported.length).toBeGreaterThan(0)
    expect(reported.length).toBeLessThanOrEqual((performance.now() - start) / 100)
    expect(reported).toEqual([...reported].sort((a, b) => (a < b ? -1 : 1)))
  })

  it('SBX-5 a listener that throws harms neither the task nor the agent', async () => {
    const module = await buildManuallyMeteredTask('(call $log (i32.const 0) (i32.const 4))')
    const onLog = () => {
      throw new Error('listener')
    }
    expect(formatOutcome(await executeToOutcome(executor, module, { onLog }))).toBe(' null 0')
  })

  it('SBX-5 stopping the executor kills running tasks and rejects new ones', async () => {
    const own = makeExecutor()
    const request = buildExecutionRequest(await buildManuallyMeteredTask(FOREVER))
    await expect(own.execute(request)).rejects.toMatchObject({ code: 'sandbox/stopped' })
    await own.start()
    const execution = await own.execute(request)
    await execution.freeze()
    await own.stop()
    await own.stop()
    expect(['killed', 'fault/child-died']).toContain(formatOutcome(await execution.outcome))
    await expect(own.execute(request)).rejects.toMatchObject({ code: 'sandbox/stopped' })
  })

  it('SBX-3 the executor describes its containment layers, tier and engine version', () => {
    const description = executor.describe()
    expect(description.layers.length).toBeGreaterThan(0)
    expect(['contained', 'process']).toContain(description.tier)
    expect(description.engineVersion).toMatch(/^\d+\.\d+/)
  })
}
