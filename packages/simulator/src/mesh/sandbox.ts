import { AskeeError, type Fuel, type Milliseconds } from '@askee/core'
import {
  type EngineDescription,
  type ExecutionOutcome,
  type ExecutionRequest,
  type Executor,
  encodeTaskCheckpoint,
  extractCheckpointState,
  type FaultCode,
  type RunningTaskHandle,
  type TaskResourceUsage,
} from '@askee/sandbox'
import type { SimulatedProcess } from './process.ts'
import { decodeTask, FUEL_PER_MILLISECOND, fuelOf, resultOf, type SimulatedTask } from './program.ts'
import type { World } from './world.ts'

/** A task can stop for a checkpoint only between its steps, which take about 50 ms. */
const STEP_FUEL = 2 ** 27

/** How a dishonest volunteer departs from a task. */
export interface RunTampering {
  /** The run ends after this much CPU time, with this fault or else with a result. It makes no checkpoints. */
  readonly shortcut?: { readonly cpuTime: Milliseconds; readonly fault?: FaultCode }
  /** Whether the process survives being killed, and so keeps its slot for ever. */
  readonly ignoresKill?: true
  /** The lie in the run's checkpoints, which spreads to whoever resumes from them. */
  readonly poison?: number
  /** Returns the lie in the run's result, or 0. */
  readonly lie?: () => number
}

export interface SimulatedSandboxInit {
  /** Fuel per CPU time, relative to the median machine. */
  readonly speed: number
  readonly hasCheckpoints: boolean
  /** Called for each new run. */
  readonly onStart?: (run: SimulatedRun) => RunTampering | undefined
  readonly onEnd?: (run: SimulatedRun, outcome: ExecutionOutcome) => void
  /** Called whenever a run has used more CPU time. */
  readonly onCompute?: (run: SimulatedRun, cpuTime: Milliseconds) => void
}

/** An executor that runs no code. Its tasks take virtual time, and can be frozen, saved, resumed and killed like real ones. */
export class SimulatedSandbox implements Executor {
  readonly runs = new Set<SimulatedRun>()
  readonly world: World
  readonly process: SimulatedProcess
  readonly init: SimulatedSandboxInit
  readonly #slowdowns = new Set<{ readonly share: number }>()

  constructor(world: World, process: SimulatedProcess, init: SimulatedSandboxInit) {
    this.world = world
    this.process = process
    this.init = init
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {}

  describe(): EngineDescription {
    return { name: 'simulated', engine: 'v8', engineVersion: '0', tier: 'contained', layers: [] }
  }

  async execute(request: ExecutionRequest): Promise<RunningTaskHandle> {
    return new SimulatedRun(this, request)
  }

  /** The share of a CPU that other programs leave to each task. */
  get share(): number {
    return this.#slowdowns.values().reduce((product, { share }) => product * share, 1)
  }

  /** Leaves each task only `share` of its CPU time until the returned function is called. */
  slowDown(share: number): () => void {
    const slowdown = { share }
    this.#slowdowns.add(slowdown)
    this.update()
    return () => {
      this.#slowdowns.delete(slowdown)
      this.update()
    }
  }

  /** Brings the CPU time of all runs up to date. */
  update(): void {
    for (const run of this.runs) run.update()
  }
}

/** One process of a task. */
export class SimulatedRun implements RunningTaskHandle {
  readonly task: SimulatedTask
  readonly request: ExecutionRequest
  readonly outcome: Promise<ExecutionOutcome>
  readonly #sandbox: SimulatedSandbox
  readonly #resolve: (outcome: ExecutionOutcome) => void
  readonly #firstFuel: number
  readonly #inheritedLie: number
  readonly #tampering: RunTampering
  #cpuTime: Milliseconds = 0
  #stopFuel = Number.POSITIVE_INFINITY
  #isFrozen = false
  /** CPU time per time, since `#countedAt`. */
  #rate = 0
  #countedAt: Milliseconds
  #cancel = (): void => {}

  constructor(sandbox: SimulatedSandbox, request: ExecutionRequest) {
    const { promise, resolve } = Promise.withResolvers<ExecutionOutcome>()
    const state = request.resumeFrom && Uint8Array.from(extractCheckpointState(request.resumeFrom))
    const [fuel = 0, lie = 0] = state ? new Float64Array(state.buffer) : []
    this.task = decodeTask(request.input)
    this.request = request
    this.outcome = promise
    this.#sandbox = sandbox
    this.#resolve = resolve
    this.#firstFuel = fuel
    this.#inheritedLie = lie
    this.#countedAt = sandbox.world.elapsed
    if (request.stopAt !== undefined && sandbox.init.hasCheckpoints)
      this.#stopFuel = endOfStep(Math.max(Number(request.stopAt), fuel + 1))
    sandbox.runs.add(this)
    this.#tampering = sandbox.init.onStart?.(this) ?? {}
    this.update()
  }

  get fuel(): number {
    return this.#firstFuel + this.#cpuTime * this.#fuelRate
  }

  /** The time until the task would finish at its current rate. */
  get timeLeft(): Milliseconds {
    this.#count()
    return (fuelOf(this.task) - this.fuel) / this.#fuelRate / this.#rate
  }

  /** Whether the run repeats a finished task for a dispute. Only a lease's own runs report their progress. */
  get isReplay(): boolean {
    return this.request.onProgress === undefined
  }

  async freeze(): Promise<void> {
    this.#isFrozen = true
    this.update()
  }

  async thaw(): Promise<void> {
    this.#isFrozen = false
    this.update()
  }

  async kill(reason: string): Promise<void> {
    this.#count()
    if (!this.#tampering.ignoresKill) this.#end({ kind: 'killed', reason })
  }

  async checkpoint(): Promise<void> {
    if (!this.#sandbox.init.hasCheckpoints)
      throw new AskeeError('sandbox/not-stepwise', 'the task cannot be saved')
    this.#count()
    this.#stopFuel = Math.min(this.#stopFuel, endOfStep(this.fuel + 1))
    this.update()
  }

  async usage(): Promise<TaskResourceUsage> {
    this.#count()
    this.request.onProgress?.({ fuel: BigInt(Math.floor(this.fuel)) as Fuel })
    const peakMemoryBytes = this.task.memoryBytes
    return { cpuTime: Math.floor(this.#cpuTime), wallTime: 0, frozenTime: 0, peakMemoryBytes }
  }

  /** Counts the CPU time so far, and schedules the run's end at its current rate. */
  update(): void {
    const { runs, share, world } = this.#sandbox
    if (!runs.has(this)) return
    this.#count()
    this.#cancel()
    this.#rate = this.#isFrozen ? 0 : (share * (this.request.limits.cpuPercent ?? 100)) / 100
    const { cpuTime, outcome } = this.#planEnd()
    const delay = Math.max(1, Math.ceil((cpuTime - this.#cpuTime) / this.#rate))
    if (!Number.isFinite(delay)) return
    this.#cancel = world.time.after(delay, () => {
      this.#count()
      this.#end(outcome())
    })
  }

  get #fuelRate(): number {
    return FUEL_PER_MILLISECOND * this.#sandbox.init.speed
  }

  /** Returns the CPU time at which the run ends unless it is interrupted, and how it ends. */
  #planEnd(): { readonly cpuTime: Milliseconds; readonly outcome: () => ExecutionOutcome } {
    const { task, request } = this
    const { shortcut, poison, lie } = this.#tampering
    const fail = (code: FaultCode) => (): ExecutionOutcome => ({ kind: 'fault', code, message: code })
    const complete = (): ExecutionOutcome => {
      return { kind: 'completed', result: resultOf(task, poison ?? (lie?.() || this.#inheritedLie)) }
    }
    const save = (): ExecutionOutcome => {
      const state = new Uint8Array(Float64Array.of(this.#stopFuel, poison ?? this.#inheritedLie).buffer)
      const checkpoint = encodeTaskCheckpoint(request.module, request.input, state)
      return { kind: 'checkpointed', checkpoint, fuel: BigInt(this.#stopFuel) as Fuel }
    }
    if (shortcut)
      return { cpuTime: shortcut.cpuTime, outcome: shortcut.fault ? fail(shortcut.fault) : complete }
    const { wallTime, processBytes = Number.POSITIVE_INFINITY } = request.limits
    if (task.memoryBytes > processBytes) return { cpuTime: 1, outcome: fail('fault/host-memory') }
    const cpuTime = (Math.min(this.#stopFuel, fuelOf(task)) - this.#firstFuel) / this.#fuelRate
    if (cpuTime > wallTime) return { cpuTime: wallTime, outcome: fail('fault/wall-time') }
    if (this.#stopFuel < fuelOf(task)) return { cpuTime, outcome: save }
    return { cpuTime, outcome: task.crashes ? fail('fault/child-died') : complete }
  }

  #count(): void {
    const { world, init } = this.#sandbox
    const spent = (world.elapsed - this.#countedAt) * this.#rate
    this.#countedAt = world.elapsed
    this.#cpuTime += spent
    if (spent > 0) init.onCompute?.(this, spent)
  }

  #end(outcome: ExecutionOutcome): void {
    const { runs, init, process } = this.#sandbox
    if (!runs.delete(this)) return
    this.#cancel()
    this.#rate = 0
    process.deliver(() => {
      init.onEnd?.(this, outcome)
      this.#resolve(outcome)
    })
  }
}

function endOfStep(fuel: number): number {
  return Math.ceil(fuel / STEP_FUEL) * STEP_FUEL
}
