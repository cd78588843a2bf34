import type { Fuel } from '@askee/core'
import type {
  EngineDescription,
  ExecutionOutcome,
  ExecutionRequest,
  Executor,
  RunningTaskHandle,
  TaskResult,
} from '@askee/sandbox'

type EngineName = EngineDescription['engine']

export type TaskFunction = (request: ExecutionRequest) => TaskResult | Promise<TaskResult>

/**
 * An executor that calls a function in this process, for tests that do not need a sandbox.
 * @param engine the engine that it reports
 */
export function createFunctionExecutor(task: TaskFunction, engine: EngineName = 'v8'): Executor {
  return {
    start: async () => {},
    stop: async () => {},
    describe: () => ({ name: 'function', engine, engineVersion: '0', tier: 'process', layers: [] }),
    async execute(request): Promise<RunningTaskHandle> {
      const killed = Promise.withResolvers<ExecutionOutcome>()
      const run = async (): Promise<ExecutionOutcome> => {
        try {
          return { kind: 'completed', result: await task(request) }
        } catch (error) {
          return { kind: 'fault', code: 'fault/engine', message: String(error) }
        }
      }
      return {
        outcome: Promise.race([run(), killed.promise]),
        freeze: async () => {},
        thaw: async () => {},
        kill: async (reason) => killed.resolve({ kind: 'killed', reason }),
        checkpoint: async () => {},
        usage: async () => ({ cpuTime: 3, wallTime: 0, frozenTime: 0, peakMemoryBytes: 0 }),
      }
    },
  }
}

/** The honest test task: adds one to each input byte. It uses the input's length plus one as fuel. */
export const honestTask: TaskFunction = ({ input }) => ({
  output: input.map((byte) => (byte + 1) & 0xff),
  trap: null,
  fuel: BigInt(input.byteLength + 1) as Fuel,
})

/** Returns a task function that gives a wrong result. Nodes with the same `variant` agree with each other. */
export function createCheatingTask(variant: number): TaskFunction {
  return ({ input }) => ({
    output: input.map((byte) => (byte + 100 + variant) & 0xff),
    trap: null,
    fuel: BigInt(input.byteLength + 1) as Fuel,
  })
}

/** A task that never finishes. */
export const neverEndingTask: TaskFunction = () => new Promise<TaskResult>(() => {})

/** The smallest valid module: one page of memory and an empty `run`. */
export const EMPTY_MODULE = Uint8Array.from([
  0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00, 0x01, 0x04, 0x01, 0x60, 0x00, 0x00, 0x03, 0x02, 0x01, 0x00,
  0x05, 0x04, 0x01, 0x01, 0x01, 0x01, 0x07, 0x10, 0x02, 0x06, 0x6d, 0x65, 0x6d, 0x6f, 0x72, 0x79, 0x02, 0x00,
  0x03, 0x72, 0x75, 0x6e, 0x00, 0x00, 0x0a, 0x04, 0x01, 0x02, 0x00, 0x0b,
])
