import { AskeeError } from '@askee/core'
import type { ExecutionLimits, Executor } from '@askee/sandbox'
import { instrument } from '@askee/wasm'
import { loadModule, WORKLOADS, type WorkloadSize } from '@askee/workloads'

/** The benchmark, a primality test. Its `full` input takes at least half a second, and its `small` input almost no time. */
const WORKLOAD = 'lucas-lehmer'
/** The benchmark's time limit in milliseconds. It is long, because tasks run at the lowest priority. */
const WALL_TIME = 300_000

export interface TaskSpeed {
  /** The fuel that one CPU executes per second. */
  readonly fuelPerSecond: number
  /** The CPU time of the benchmark. */
  readonly seconds: number
}

/**
 * Measures how fast a task runs on this machine. The time of a trivial task is subtracted to exclude process start-up.
 * @param executor an executor that is already started
 * @throws AskeeError `profile/speed` if the benchmark does not complete
 */
export async function measureSpeed(executor: Executor): Promise<TaskSpeed> {
  const start = await run(executor, 'small')
  const whole = await run(executor, 'full')
  const seconds = (whole.cpuTime - start.cpuTime) / 1000
  if (seconds <= 0)
    throw new AskeeError('profile/speed', 'this computer does not report the processor time of a task')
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
