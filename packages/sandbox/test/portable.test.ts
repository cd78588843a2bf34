import { existsSync, readFileSync } from 'node:fs'
import { getPriority } from 'node:os'
import type { Fuel } from '@askee/core'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { listLeafDescendants, readMainThreadCpuTime } from '../bench/processes.ts'
import { createPortableExecutor } from '../src/index.ts'
import {
  buildExecutionRequest,
  buildTaskFromInstructions,
  registerExecutorTests,
} from '../src/testing/index.ts'
import { testComponents } from './quiet-logger.ts'

/** Runners get normal priority, so that tests finish on a busy machine. Low priority has its own test below. */
const niceness = 0

registerExecutorTests('portable', () => createPortableExecutor(testComponents, { niceness }))

describe.runIf(process.platform === 'linux')('a task running alongside the programs of the user', () => {
  it('GOV-6 has the lowest priority even with autogroup scheduling', async ({ skip }) => {
    skip(!existsSync('/proc/self/autogroup'), 'the kernel lacks autogroups')
    const executor = createPortableExecutor(testComponents, { spares: 0 })
    await executor.start()
    const execution = await executor.execute(
      buildExecutionRequest(await buildTaskFromInstructions('(loop $again (br $again))')),
    )
    const [pid = 0] = listLeafDescendants(process.pid)
    const groupOf = (id: number) => readFileSync(`/proc/${id}/autogroup`, 'utf8').split(' ')
    expect(groupOf(pid)[0]).not.toBe(groupOf(process.pid)[0])
    expect(getPriority(pid)).toBe(19)
    // The kernel rate-limits these changes system-wide.
    await vi.waitFor(() => expect(groupOf(pid).slice(1)).toEqual(['nice', '19\n']), 60_000)
    await execution.kill('seen')
    await executor.stop()
  })

  it('GOV-7 is throttled to about 25 % of a core when that is its limit', async () => {
    const executor = createPortableExecutor(testComponents, { spares: 0, niceness })
    await executor.start()
    onTestFinished(() => executor.stop())
    const module = await buildTaskFromInstructions('(loop $again (br $again))')
    const limits = { cpuPercent: 25, wallTime: 100_000, fuel: (10n ** 15n) as Fuel }
    const execution = await executor.execute(buildExecutionRequest(module, { limits }))
    const [pid = 0] = listLeafDescendants(process.pid)
    await vi.waitFor(() => expect(readMainThreadCpuTime(pid)).toBeGreaterThan(300_000_000n), 60_000)
    // Nanoseconds spent running and waiting on the run queue.
    const times = () => readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ').map(Number)
    const measure = async () => {
      const [before, begun] = [times(), performance.now()]
      await new Promise((resolve) => setTimeout(resolve, 2000))
      const span = (performance.now() - begun) * 1e6
      const [ran = 0, waited = 0] = times().map((time, index) => (time - (before[index] ?? 0)) / span)
      // test/soak/idle/processor-share.test.ts checks the accuracy over ten seconds.
      expect(ran).toBeLessThan(0.33)
      expect(ran + waited).toBeGreaterThan(0.18)
    }
    // A stall of the throttling process distorts a measurement, which is then repeated.
    await measure().catch(measure).catch(measure)
    await execution.kill('measured')
  })
})
