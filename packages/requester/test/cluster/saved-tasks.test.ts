import { type Fuel, silentLogger, systemClock, systemTimers } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import {
  createPortableExecutor,
  type ExecutionOutcome,
  type ExecutionRequest,
  type Executor,
} from '@askee/sandbox'
import { instrument } from '@askee/wasm'
import { loadModule } from '@askee/workloads'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { onVirtualTime } from './support/real-executor.ts'

const MIB = 1024 * 1024
const RESOURCES = {
  fuel: 100_000_000_000n as Fuel,
  memoryBytes: 64 * MIB,
  outputBytes: 1024,
  // Long enough to enable checkpoint migration, and for a slow machine.
  wallTime: 400_000,
}
/** Task input: find the twin primes below 480 million. It takes about half a second, in steps of a few milliseconds. */
const INPUT = new Uint8Array(new BigUint64Array([0n, 480_000_000n]).buffer)
const SPEC = { inputs: [INPUT], resources: RESOURCES, deadline: 500_000 }

let cluster: Cluster
let executor: Executor
beforeEach(async () => {
  cluster = new Cluster()
  const components = { clock: systemClock, timers: systemTimers, logger: silentLogger }
  executor = onVirtualTime(cluster.time, createPortableExecutor(components, { niceness: 0 }), 'paced')
  await executor.start()
})
afterEach(async () => {
  await cluster.stop()
  await executor.stop()
})

/** Wraps the executor to record the requests that it receives. */
function watched(): { executor: Executor; requests: ExecutionRequest[] } {
  const requests: ExecutionRequest[] = []
  const execute: Executor['execute'] = (request) => {
    requests.push(request)
    return executor.execute(request)
  }
  return { executor: overrideMethods(executor, { execute }), requests }
}

/** The outcome of an uninterrupted run. */
async function undisturbed(module: Uint8Array): Promise<ExecutionOutcome> {
  const { bytes } = instrument(module, { abi: 'askee', maxMemoryBytes: RESOURCES.memoryBytes })
  return (await executor.execute({ module: bytes, input: INPUT, limits: RESOURCES })).outcome
}

describe('stepwise tasks', () => {
  it('WSM-5 CMP-4 resume from their checkpoint after a restart, with the same result', async () => {
    const module = await loadModule('twin-primes')
    const expected = await undisturbed(module)
    const { executor: own, requests } = watched()
    const journal = 'ledger.db'
    const requester = await cluster.requester()
    const { worker } = await cluster.volunteer(undefined, {
      executor: own,
      init: { journal, checkpointPeriod: 150 },
    })
    const id = await requester.submit(createCampaignSpec(0, { module, f: 0, ...SPEC }))
    // The second run resumes from the first one's checkpoint, which is on disk by then.
    await cluster.eventually(() => requests.length).toBeGreaterThanOrEqual(2)
    await worker.stop()
    const before = requests.length
    await worker.start()
    const { tasks } = await requester.wait(id)
    expect(requests[before]?.resumeFrom).toBeDefined()
    expect(tasks[0]).toMatchObject({ state: 'accepted', replicas: 1 })
    expect({ kind: 'completed', result: tasks[0]?.result }).toEqual(expected)
    await worker.stop()
    const ledger = cluster.openLedger(journal)
    expect(ledger.savedTasks()).toEqual([])
    ledger.close()
  })

  it('WSM-5 CMP-4 resume on another node with f = 0 when their node leaves', async () => {
    const module = await loadModule('twin-primes')
    const expected = await undisturbed(module)
    const fetched: string[] = []
    const requester = await cluster.requester(':memory:', {}, (mesh) =>
      overrideMethods(mesh, {
        getBlock: async (digest, options) => {
          const bytes = await mesh.getBlock(digest, options)
          fetched.push(digest)
          return bytes
        },
      }),
    )
    const first = await cluster.volunteer(undefined, {
      executor: watched().executor,
      init: { checkpointPeriod: 50 },
    })
    const id = await requester.submit(createCampaignSpec(0, { module, f: 0, ...SPEC }))
    await cluster.eventually(() => fetched.length).toBeGreaterThan(0)
    await first.worker.stop()
    await first.mesh.stop()
    const { executor: other, requests } = watched()
    await cluster.volunteer(undefined, { executor: other })
    const { tasks, accused } = await requester.wait(id)
    expect(requests[0]?.resumeFrom).toBeDefined()
    // The time that the first machine used does not count against the second.
    expect(requests[0]?.limits.wallTime).toBe(RESOURCES.wallTime)
    expect({ kind: 'completed', result: tasks[0]?.result }).toEqual(expected)
    expect(accused).toEqual([])
  })
})
