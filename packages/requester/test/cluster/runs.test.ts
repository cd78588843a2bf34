import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import type { Fuel, Mesh } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { GIB, MIB, MINUTE, SECOND } from '@askee/core/units'
import type { ExecutionOutcome, Executor } from '@askee/sandbox'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { Worker } from '../../../worker/src/api.ts'
import { Cluster, createCampaignSpec } from './support/cluster.ts'
import { SteppingExecutor } from './support/stepping-executor.ts'

const RESOURCES = { fuel: 1_000_000n as Fuel, memoryBytes: 65_536, outputBytes: 1024, wallTime: 10 * MINUTE }
const campaign = (count: number, more = {}) =>
  createCampaignSpec(count, { f: 0, resources: RESOURCES, deadline: 60 * MINUTE, ...more })
const statesOf = (worker: Worker): string[] => worker.status().leases.map(({ state }) => state)

let cluster: Cluster
beforeEach(() => {
  cluster = new Cluster()
})
afterEach(() => cluster.stop())

/** An executor whose processes ignore requests for a checkpoint, and run until the test finishes or the worker kills them. */
function createManualExecutor(bytesOf = (_input: number): number => 0, cpuTime = 5000) {
  const processes: { input: number; state: 'running' | 'finished' | 'killed'; finish(): void }[] = []
  const executor: Executor = new SteppingExecutor(0)
  executor.execute = async ({ input: [input = 0] }) => {
    const { promise: outcome, resolve } = Promise.withResolvers<ExecutionOutcome>()
    const finish = (): void => {
      process.state = 'finished'
      resolve({ kind: 'completed', result: { output: Uint8Array.of(1), trap: null, fuel: 5n as Fuel } })
    }
    const process: (typeof processes)[number] = { input, state: 'running', finish }
    processes.push(process)
    return {
      outcome,
      freeze: async () => {},
      thaw: async () => {},
      checkpoint: async () => {},
      async kill(reason) {
        process.state = 'killed'
        resolve({ kind: 'killed', reason })
      },
      usage: async () => ({ cpuTime, wallTime: 0, frozenTime: 0, peakMemoryBytes: bytesOf(input) }),
    }
  }
  return { executor, processes, states: () => processes.map(({ state }) => state) }
}

describe('a task that is being suspended', () => {
  /** Runs a task whose requester is away, so that its lease outlasts a pause. */
  async function start(slots: number) {
    const manual = createManualExecutor()
    const requester = await cluster.requester()
    const { worker } = await cluster.volunteer(undefined, { executor: manual.executor, init: { slots } })
    await requester.submit(campaign(1))
    await cluster.eventually(manual.states).toEqual(['running'])
    await requester.stop()
    await requester.mesh.stop()
    await cluster.time.sleep(5 * SECOND)
    return { ...manual, worker }
  }

  it.for([1, 2])(
    'CMP-13 does not run again if it finishes after a quick resume (%i slots)',
    async (slots) => {
      const { worker, processes, states } = await start(slots)
      for (const work of ['nothing', 'all'] as const) {
        worker.admit(work)
        await cluster.time.sleep(50)
      }
      processes[0]?.finish()
      await cluster.time.sleep(MINUTE)
      expect([states(), statesOf(worker)]).toEqual([['finished'], ['committed']])
      await worker.stop()
    },
  )

  it('GOV-4 is not started again by a resume while the worker stops', async () => {
    const { worker, states } = await start(1)
    const stopped = worker.stop()
    worker.admit('all')
    await stopped
    expect(states()).toEqual(['killed'])
  })
})

describe('a finished task whose last report is slow', () => {
  async function start() {
    // The result is too cheap to be stored on disk.
    const manual = createManualExecutor(undefined, 900)
    const requester = await cluster.requester()
    const wrapMesh = (mesh: Mesh) =>
      overrideMethods(mesh, {
        async request(peer, protocol, ...rest) {
          if (protocol === COMPUTE_PROTOCOL_IDS.progress) await cluster.time.sleep(3 * SECOND)
          return mesh.request(peer, protocol, ...rest)
        },
      })
    // The leases are too young to outlast a pause.
    const init = { queueTimeout: 10 * MINUTE }
    const { worker } = await cluster.volunteer(undefined, { executor: manual.executor, wrapMesh, init })
    await requester.submit(campaign(2, { limits: 'ceilings' }))
    await cluster.eventually(() => statesOf(worker)).toEqual(['running', 'queued'])
    manual.processes[0]?.finish()
    await cluster.time.sleep(SECOND)
    return { ...manual, worker, requester }
  }

  it('CMP-13 is delivered although the worker is paused meanwhile', async () => {
    const { worker, requester } = await start()
    worker.admit('nothing')
    await cluster.eventually(() => requester.list()[0]?.accepted).toBe(1)
  })

  it('GOV-8 does not keep its slot', async () => {
    expect((await start()).states()).toEqual(['finished', 'running'])
  })
})

it('GOV-8 a large task that waits for memory leaves the free slots to small tasks', async () => {
  const isLarge = (input: number): boolean => input >= 100
  const { executor, processes } = createManualExecutor((input) => (isLarge(input) ? 2.05 * GIB : 20 * MIB))
  const running = () =>
    processes.filter(({ state }) => state === 'running').map(({ input }) => isLarge(input))
  const requester = await cluster.requester()
  const { worker } = await cluster.volunteer(undefined, { executor })
  await requester.submit(campaign(2, { inputs: [Uint8Array.of(100), Uint8Array.of(101)] }))
  await cluster.eventually(() => statesOf(worker)).toEqual(['running', 'queued'])
  // The running task's memory is measured.
  await cluster.time.sleep(SECOND)
  worker.setSlots(4, 4 * GIB)
  await requester.submit(campaign(8))
  await cluster.eventually(running).toEqual([true, false, false, false])
  expect(worker.status().slots).toBe(4)
})

it('DSK-3 the task of a closed tab soon goes to another volunteer', async () => {
  const { executor, processes } = createManualExecutor()
  const requester = await cluster.requester()
  const tab = await cluster.volunteer(undefined, { executor, init: { slots: 1, queue: 2, share: 1 } })
  await requester.submit(campaign(120))
  await cluster.eventually(() => processes.length).toBe(1)
  // The tab reports its progress.
  await cluster.time.sleep(15 * SECOND)
  await tab.mesh.stop()
  const order: number[] = []
  await cluster.volunteer(async ({ input }) => {
    order.push(input[0] as number)
    await cluster.time.sleep(SECOND)
    return { output: input, trap: null, fuel: 1n as Fuel }
  })
  const place = (): number => order.indexOf(processes[0]?.input as number)
  await cluster.eventually(() => place() >= 0, 10 * MINUTE).toBe(true)
  expect(place()).toBeLessThan(60)
})
