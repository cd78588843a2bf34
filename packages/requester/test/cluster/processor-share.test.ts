import { type Fuel, silentLogger, systemClock, systemTimers } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import {
  createNativeExecutor,
  type Executor,
  locateNativeBinaries,
  type RunningTaskHandle,
} from '@askee/sandbox'
import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { taskCpuPercent } from '../../../worker/src/limits/task-cpu-percent.ts'
import { Cluster, createCampaignSpec, expectFinished, TEST_PERMISSIONS } from './support/cluster.ts'
import { honestTask } from './support/function-executor.ts'
import { onVirtualTime } from './support/real-executor.ts'

/** A module with one page of memory whose `run` loops forever. */
const SPINNING_MODULE = Uint8Array.from([
  0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00, 0x01, 0x04, 0x01, 0x60, 0x00, 0x00, 0x03, 0x02, 0x01, 0x00,
  0x05, 0x04, 0x01, 0x01, 0x01, 0x01, 0x07, 0x10, 0x02, 0x06, 0x6d, 0x65, 0x6d, 0x6f, 0x72, 0x79, 0x02, 0x00,
  0x03, 0x72, 0x75, 0x6e, 0x00, 0x00, 0x0a, 0x09, 0x01, 0x07, 0x00, 0x03, 0x40, 0x0c, 0x00, 0x0b, 0x0b,
])
const MEASURED_MS = 1500
/** More fuel than the task can use before the test stops it. */
const FUEL = (1n << 62n) as Fuel

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

function allowing(cpuPercentMax: number): typeof TEST_PERMISSIONS {
  return { ...TEST_PERMISSIONS, resources: { ...TEST_PERMISSIONS.resources, cpuPercentMax } }
}

describe('the CPU limit of one task', () => {
  it("GOV-7 is low enough for all tasks together to stay within the consent's limit, but never below 1 %", async () => {
    expect(taskCpuPercent(25, 1, 2)).toBe(25)
    expect(taskCpuPercent(25.9, 2, 2)).toBe(25)
    expect(taskCpuPercent(50, 4, 2)).toBe(25)
    expect(taskCpuPercent(1, 64, 1)).toBe(1)
    const percent = fc.double({ min: 1, max: 100, noNaN: true })
    const count = fc.integer({ min: 1, max: 256 })
    await fc.assert(
      fc.property(percent, count, count, (cpuPercentMax, slots, processors) => {
        const share = taskCpuPercent(cpuPercentMax, slots, processors)
        expect(Number.isInteger(share) && share >= 1 && share <= 100).toBe(true)
        if (share > 1) expect(share * slots).toBeLessThanOrEqual(cpuPercentMax * processors)
        expect(share).toBeLessThanOrEqual(cpuPercentMax)
      }),
    )
  })

  it("GOV-7 is derived from the volunteer's consent and number of slots", async () => {
    const requester = await cluster.requester()
    const given: Record<string, Set<unknown>> = { narrow: new Set(), wide: new Set(), crowded: new Set() }
    const memory = new Set<unknown>()
    const noting = (name: string) => (request: Parameters<typeof honestTask>[0]) => {
      given[name]?.add(request.limits.cpuPercent)
      memory.add(request.limits.processBytes)
      return honestTask(request)
    }
    await cluster.volunteer(noting('narrow'), { permissions: allowing(12.5) })
    await cluster.volunteer(noting('wide'), { permissions: allowing(100) })
    const init = { slots: 4, processors: 2 }
    await cluster.volunteer(noting('crowded'), { permissions: allowing(50), init })
    await expectFinished(requester, await requester.submit(createCampaignSpec(3)))
    expect(given).toEqual({ narrow: new Set([12]), wide: new Set([100]), crowded: new Set([25]) })
    expect(memory).toEqual(new Set([TEST_PERMISSIONS.resources.ramMbMax * 1024 * 1024]))
  })
})

const binaries = locateNativeBinaries()

describe.skipIf('missing' in binaries)('CPU limits in the native sandbox', () => {
  /** The CPU time of an endless task under a consent, divided by the elapsed time. */
  async function measure(cpuPercentMax: number): Promise<number> {
    if ('missing' in binaries) throw new Error(binaries.missing)
    const components = { clock: systemClock, timers: systemTimers, logger: silentLogger }
    const native = onVirtualTime(
      cluster.time,
      createNativeExecutor(components, { binaries, spares: 0 }),
      'paced',
    )
    await native.start()
    const running = Promise.withResolvers<RunningTaskHandle>()
    const executor: Executor = overrideMethods(native, {
      execute: async (request) => {
        const execution = await native.execute(request)
        running.resolve(execution)
        return execution
      },
    })
    const volunteer = await cluster.volunteer(honestTask, { executor, permissions: allowing(cpuPercentMax) })
    const requester = await cluster.requester()
    const spec = createCampaignSpec(1, { f: 0, module: SPINNING_MODULE, deadline: 300_000 })
    const wallTime = 280_000
    await requester.submit({ ...spec, resources: { ...spec.resources, fuel: FUEL, wallTime } })
    const execution = await running.promise
    const ended = execution.outcome.then((outcome) => {
      throw new Error(`the task ended: ${outcome.kind === 'fault' ? outcome.message : outcome.kind}`)
    })
    // On a fully busy machine a task at the lowest priority hardly runs at all.
    const computing = expect
      .poll(async () => (await execution.usage()).cpuTime, { timeout: 100_000, interval: 200 })
      .toBeGreaterThan(20)
    await Promise.race([ended, computing])
    const before = await execution.usage()
    await systemTimers.sleep(MEASURED_MS)
    await expect.poll(async () => (await execution.usage()).cpuTime).toBeGreaterThan(before.cpuTime)
    const after = await execution.usage()
    await requester.stop()
    await volunteer.worker.stop()
    await cluster.time.hold(execution.kill('measured').then(() => native.stop()))
    return (after.cpuTime - before.cpuTime) / (after.wallTime - before.wallTime)
  }

  it('GOV-7 a task under a consent with a CPU limit of 25 % uses a quarter of one CPU', async () => {
    let quarter = await measure(25)
    if (quarter >= 0.35 || quarter <= 0.1) {
      // A stall of the warden distorts a measurement, which is then repeated.
      await cluster.stop()
      cluster = new Cluster()
      quarter = await measure(25)
    }
    expect(quarter).toBeLessThan(0.35)
    if (quarter > 0.1) return
    await cluster.stop()
    cluster = new Cluster()
    // On a busy machine a task at the lowest priority gets less than its limit, so measure a baseline.
    const whole = await measure(100)
    if (whole <= 0.8) return
    // The machine may have become free only now.
    await cluster.stop()
    cluster = new Cluster()
    expect(await measure(25)).toBeGreaterThan(0.1)
  }, 300_000)
})
