import { AskeeError } from '@askee/core'
import type { ExecutionLimits, Executor } from '@askee/sandbox'
import { instrument } from '@askee/wasm'
import { loadModule, WORKLOADS, type WorkloadSize } from '@askee/workloads'

/** Tests whether 2^p − 1 is prime: half a second or more for large p, and next to nothing for small ones. */
const WORKLOAD = 'lucas-lehmer'
/** Tasks have the lowest priority: beside a busy person they take long. Milliseconds. */
const WALL_TIME = 300_000

export interface Speed {
  /** Of one processor. */
  readonly fuelPerSecond: number
  /** Seconds of processor time that the task took. */
  readonly seconds: number
}

/**
 * How fast a real task runs here, without the start of its process: that is what a task of next to nothing takes.
 * @param executor started
 * @throws AskeeError `profile/speed` when this machine does not finish it
 */
export async function measureSpeed(executor: Executor): Promise<Speed> {
  const start = await run(executor, 'small')
  const whole = await run(executor, 'full')
  const seconds = (whole.cpuTime - start.cpuTime) / 1000
  if (seconds <= 0)
    throw new AskeeError('profile/speed', 'this machine does not report the processor time of a task')
  return { fuelPerSecond: Math.round((whole.fuel - start.fuel) / seconds), seconds }
}

async function run(executor: Executor, size: WorkloadSize): Promise<{ fuel: number; cpuTime: number }> {
  const workload = WORKLOADS.get(WORKLOAD)
  const [input] = workload?.plan(size).next().value ?? []
  if (workload === undefined || !(input instanceof Uint8Array)) throw new Error(`there is no ${WORKLOAD}`)
  const limits: ExecutionLimits = { ...workload.resources, wallTime: WALL_TIME }
  const module = instrument(await loadModule(workload.moduleName), {
    abi: 'askee',
    maxMemoryBytes: limits.memoryBytes,
  }).bytes
  const execution = await executor.execute({ module, input, limits })
  const outcome = await execution.outcome
  if (outcome.kind !== 'completed') {
    throw new AskeeError('profile/speed', `a task did not finish here: ${JSON.stringify(outcome)}`)
  }
  return { fuel: Number(outcome.result.fuel), cpuTime: (await execution.usage()).cpuTime }
}
