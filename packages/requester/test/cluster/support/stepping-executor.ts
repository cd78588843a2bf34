import type { Fuel } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import type { ExecutionOutcome, ExecutionRequest, Executor, RunningTaskHandle } from '@askee/sandbox'

/** Fuel that one step uses. */
export const STEP_FUEL = 1000n
export const STEP_CPU_TIME_MS = 1000
/** Constant memory contents, large enough to span several checkpoint chunks. */
const HEAP = seededRandom(7).bytes(3 * 1024 * 1024)

/** An executor whose task counts steps. The test controls its progress, so nothing depends on the machine's speed. */
export class SteppingExecutor implements Executor {
  /** The step at which each process started. */
  readonly starts: number[] = []
  readonly requests: ExecutionRequest[] = []
  /** The step that the task has reached. */
  step = 0
  readonly #steps: number
  readonly #forges: boolean
  #allowed: number
  #wake = (): void => {}

  /**
   * @param options.allowed the step at which the task pauses until the test calls `advanceTo`
   * @param options.forges whether the executor corrupts the task's checkpoints
   */
  constructor(
    steps: number,
    { allowed = steps, forges = false }: { allowed?: number; forges?: boolean } = {},
  ) {
    this.#steps = steps
    this.#allowed = allowed
    this.#forges = forges
  }

  /** The output of an uninterrupted task. */
  static outputOf(steps: number): Uint8Array {
    return Uint8Array.of(((steps * (steps + 1)) / 2) & 0xff)
  }

  advanceTo(step: number): void {
    this.#allowed = step
    this.#wake()
  }

  async start(): Promise<void> {}
  async stop(): Promise<void> {}

  describe(): ReturnType<Executor['describe']> {
    return { name: 'stepping', engine: 'v8', engineVersion: '0', tier: 'process', layers: [] }
  }

  async execute(request: ExecutionRequest): Promise<RunningTaskHandle> {
    const [first = 0, saved = 0] = request.resumeFrom?.subarray(HEAP.byteLength) ?? []
    let [step, sum] = [first, saved]
    let asked: 'kill' | 'checkpoint' | null = null
    this.starts.push(first)
    this.requests.push(request)
    const run = async (): Promise<ExecutionOutcome> => {
      for (;;) {
        this.step = step
        const fuel = (BigInt(step) * STEP_FUEL) as Fuel
        request.onProgress?.({ fuel })
        if (asked === 'kill') return { kind: 'killed', reason: 'asked' }
        if ((step - first) * STEP_CPU_TIME_MS > request.limits.wallTime) {
          return { kind: 'fault', code: 'fault/wall-time', message: 'too long' }
        }
        if (step === this.#steps)
          return { kind: 'completed', result: { output: Uint8Array.of(sum), trap: null, fuel } }
        if (asked === 'checkpoint' || fuel >= (request.stopAt ?? Number.POSITIVE_INFINITY)) {
          const checkpoint = Buffer.concat([HEAP, Uint8Array.of(step, this.#forges ? sum + 1 : sum)])
          return { kind: 'checkpointed', checkpoint, fuel }
        }
        if (step < this.#allowed) sum += ++step
        else
          await new Promise<void>((resolve) => {
            this.#wake = resolve
          })
      }
    }
    const ask = async (what: typeof asked): Promise<void> => {
      asked = what
      this.#wake()
    }
    return {
      outcome: run(),
      freeze: async () => {},
      thaw: async () => {},
      kill: () => ask('kill'),
      checkpoint: () => ask('checkpoint'),
      usage: async () => ({
        cpuTime: (step - first) * STEP_CPU_TIME_MS,
        wallTime: 0,
        frozenTime: 0,
        peakMemoryBytes: 0,
      }),
    }
  }
}
