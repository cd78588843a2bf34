import { type TracePoint, verifyTrace } from '@askee/compute-protocol/trace'
import {
  AskeeError,
  type Digest,
  digestOf,
  errorCode,
  type LeaseId,
  silentLogger,
  systemClock,
  systemTimers,
  utf8,
} from '@askee/core'
import { overrideMethods, seededRandom } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { createPortableExecutor, type Executor } from '@askee/sandbox'
import { instrument } from '@askee/wasm'
import { loadModule, WORKLOADS, type Workload } from '@askee/workloads'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { LeaseDataStore } from '../src/data/lease-data.ts'
import { RunRegistry } from '../src/execution/run.ts'
import { TraceService } from '../src/execution/trace-service.ts'
import { CpuThrottle } from '../src/limits/cpu-throttle.ts'
import { CpuTimeTracker } from '../src/limits/cpu-time-tracker.ts'

/** A small workload with several steps. */
const WORKLOAD = WORKLOADS.get('softmax-regression') as Workload
const INPUTS = WORKLOAD.plan('small').next().value as [Uint8Array, Uint8Array]
const RESOURCES = { ...WORKLOAD.resources, wallTime: 20_000 }
const CAMPAIGN = digestOf(utf8('campaign'))
const IDENTITY = createIdentity(seededRandom(1))
const leaseOf = (index: number): LeaseId => `lease ${index}` as LeaseId

let executor: Executor
let module: Uint8Array
beforeAll(async () => {
  executor = createPortableExecutor(
    { clock: systemClock, timers: systemTimers, logger: silentLogger },
    { niceness: 0, spares: 2 },
  )
  await executor.start()
  const options = { abi: 'askee', maxMemoryBytes: RESOURCES.memoryBytes } as const
  module = instrument(await loadModule(WORKLOAD.moduleName), options).bytes
})
afterAll(() => executor.stop())

/** Creates a trace service that holds the results of two tasks. After each replay, the service waits for `counted()`. */
function volunteer(counted: () => Promise<void>, clauses: string[] = []) {
  const leaseData = new LeaseDataStore()
  const manifest = { module: digestOf(module), resources: RESOURCES, requester: IDENTITY.id }
  for (const [index, bytes] of INPUTS.entries()) {
    const lease = leaseOf(index)
    const about = { signed: { id: CAMPAIGN, manifest }, consent: 'c0', input: digestOf(bytes), bytes }
    leaseData.add(lease, { ...about, saved: null } as never)
    const result = { outputDigest: digestOf(bytes), release: () => {} }
    leaseData.complete(leaseData.get(lease)!, result as never)
  }
  const cpuTimeTracker = overrideMethods(new CpuTimeTracker({ timers: systemTimers, logger: silentLogger }), {
    count: (_, execution) => () => counted().then(() => execution.usage()),
  })
  // A slot is granted at once.
  const step = ({ type, lease }: { type: string; lease: LeaseId }) =>
    type === 'replay-ready' && runs.grant(lease)
  const runs: RunRegistry = new RunRegistry({
    leases: { step, get: () => undefined },
    clock: systemClock,
  } as never)
  const traceService = new TraceService({
    identity: IDENTITY,
    runs,
    isPaused: () => false,
    leaseData,
    consents: { limitsOf: () => ({ clauses }) },
    modules: { get: async () => ({ bytes: module, digest: digestOf(module) }) },
    gated: {
      limitsOf: () => ({ cpuTime: 60_000 }),
      run: (_permit: unknown, _digest: Digest, request: never) => executor.execute(request),
    },
    images: { use: (_permit: unknown, _signal: unknown, run: () => unknown) => run() },
    throttle: new CpuThrottle({ clock: systemClock, timers: systemTimers }),
    clock: systemClock,
    // Disable the response timeout.
    timers: overrideMethods(systemTimers, { sleep: () => new Promise(() => {}) }),
    cpuTimeTracker,
  } as never)
  return {
    /** Requests the task's trace points. */
    async ask(index: 0 | 1, at: readonly bigint[]): Promise<readonly TracePoint[]> {
      const id = leaseOf(index)
      const lease = { id, consent: 'c0', requester: IDENTITY.id } as never
      const question = { v: 1, campaign: CAMPAIGN, lease: id, input: INPUTS[index], at, state: false }
      const { document } = await traceService.answer(lease, question as never)
      return verifyTrace(document as Uint8Array, IDENTITY.id).value.places
    },
    async stateAt(fuel: bigint): Promise<Uint8Array | null> {
      const lease = { id: leaseOf(0), consent: 'c0', requester: IDENTITY.id } as never
      const question = {
        v: 1,
        campaign: CAMPAIGN,
        lease: leaseOf(0),
        input: INPUTS[0],
        at: [fuel],
        state: true,
      }
      return (await traceService.answer(lease, question as never)).state
    },
    pause: () => traceService.abort(),
    forget(index: 0 | 1): void {
      leaseData.forget(leaseOf(index))
      runs.get(leaseOf(index))?.kill(new AskeeError('compute/dropped', 'settled'))
      traceService.forget(leaseOf(index))
    },
  }
}

it('CMP-8 a worker signs the correct trace for a task even if it has just aborted the replay of another task', async () => {
  const places = [1n, 300_000n] as const
  const honest = await volunteer(async () => {}).ask(1, places)
  const first = Promise.withResolvers<void>()
  const isOver = Promise.withResolvers<void>()
  const node = volunteer(() => {
    first.resolve()
    return isOver.promise
  })
  const dropped = node.ask(0, [places[1]]).catch(errorCode)
  await first.promise
  node.forget(0)
  const answer = node.ask(1, places)
  isOver.resolve()
  expect(await answer).toEqual(honest)
  expect(await dropped).toBe('compute/dropped')
})

it('CMP-8 a worker answers a trace request again after a pause has aborted its replay', async () => {
  const node = volunteer(async () => {})
  const aborted = node.ask(0, [1n]).catch(errorCode)
  node.pause()
  expect(await aborted).toBe('consent/suspended')
  expect(await node.ask(0, [1n])).toHaveLength(1)
})

it('CON-3 a worker sends a task’s state in a dispute only if its consent names saved states', async () => {
  expect(await volunteer(async () => {}, ['saved-states']).stateAt(1n)).toBeInstanceOf(Uint8Array)
  expect(await volunteer(async () => {}).stateAt(1n)).toBeNull()
})
