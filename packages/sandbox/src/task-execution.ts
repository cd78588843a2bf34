import {
  AskeeError,
  type Clock,
  digestToBytes,
  errorText,
  type Fuel,
  type Logger,
  type Timers,
} from '@askee/core'
import type { Freezer } from '@askee/idle/freezer'
import { ENVELOPE_BYTES, readSpooledState } from './checkpoint.ts'
import { type CheckpointReceiver, receiveCheckpoint } from './checkpoint-receiver.ts'
import type {
  ExecutionOutcome,
  ExecutionRequest,
  FaultCode,
  OutputSpool,
  RunningTaskHandle,
  SpooledCheckpoint,
  SpooledInput,
  TaskResourceUsage,
} from './executor.ts'
import type { Frame } from './frames.ts'
import { createLimitedLogForwarder } from './log-lines.ts'
import { linearMemoryLimit } from './memory-limit.ts'
import {
  decodeFault,
  decodeProgress,
  decodeReadRequest,
  decodeResult,
  encodeGoFramePayload,
  encodeLoadHeader,
  frameLimitsWhileRunning,
  MAX_LOG_BYTES,
  MIN_BYTES_CHARGED_PER_LOG_LINE,
} from './messages.ts'
import { type ResultReceiver, receiveResult } from './result-receiver.ts'
import { type Stopwatch, startStopwatch } from './stopwatch.ts'
import { inputOf, readSpooledInput } from './task-input.ts'
import type { ProcessUsage, TaskProcess } from './task-process.ts'
import type { PreparedTask } from './task-request.ts'
import { limitCpuTime } from './time-limit.ts'

/** Minimum interval between `onProgress` calls, in milliseconds. */
const PROGRESS_PERIOD = 100
/** Frames that a runner may send in a burst before it is rate-limited: the maximum of log lines, plus some progress reports. */
const FRAMES_AT_ONCE = MAX_LOG_BYTES / MIN_BYTES_CHARGED_PER_LOG_LINE + 100
const FRAMES_PER_SECOND = 20
/**
 * Estimated CPU time, in milliseconds, that the agent spends on one read of shared data. This time is charged to the task.
 * Otherwise a task could exceed its CPU limit by making the agent do the reading.
 */
const READ_COST = 0.1
const READ_COST_PER_BYTE = 1 / (1024 * 1024)

export interface TaskExecutionComponents {
  readonly timers: Timers
  readonly clock: Clock
  readonly logger: Logger
  /** Freezes all tasks on user input, even when this process's event loop is blocked. */
  readonly freezer?: Pick<Freezer, 'hold'>
  /** Takes the large outputs of requests with `reserveOutput`. Without it, all outputs are returned in memory. */
  readonly outputSpool?: OutputSpool
  /** Polled while the runner of a large module is idle. If it returns true, that runner ends. Default: never. */
  readonly isMemoryShort?: () => boolean
}

export interface TaskExecutionInit extends PreparedTask {
  readonly process: TaskProcess
  readonly request: ExecutionRequest
}

/** Runs one task in one process. The first result, fault or kill request decides the outcome, and the process is then killed. */
export class TaskExecution implements RunningTaskHandle {
  readonly #outcome = Promise.withResolvers<ExecutionOutcome>()
  readonly outcome = this.#outcome.promise
  readonly #components: TaskExecutionComponents
  /** The constructor's options. The checkpoint state is left out, because it can take gigabytes and is needed only once. */
  readonly #init: Omit<TaskExecutionInit, 'state' | 'process'>
  #state: Uint8Array | null
  readonly #process: TaskProcess
  readonly #stopwatch: Stopwatch
  readonly #log: (bytes: Uint8Array) => void
  #stopTimeLimit = (): void => {}
  #decided = false
  /** Resolves once the task is frozen. Null while the task is running. */
  #freezing: Promise<void> | null = null
  #isSuspending = false
  #isSealing = false
  #receiver: CheckpointReceiver | null = null
  #resultReceiver: ResultReceiver | null = null
  /** Whether GO has been sent, after which SUSPEND may follow. */
  #hasStarted = false
  #isReading = false
  #readCost = 0
  #frames = 0
  #lastProgress: number
  /** The runner's own report of its usage, which counts only if the operating system provides no measurements. */
  #self: ProcessUsage = { cpuTime: 0, peakMemoryBytes: 0 }

  constructor(components: TaskExecutionComponents, init: TaskExecutionInit) {
    this.#components = components
    const { resumeFrom: _, ...request } = init.request
    this.#init = { shape: init.shape, bounds: init.bounds, request }
    this.#state = init.state
    this.#process = init.process
    this.#log = createLimitedLogForwarder((line) => this.#emit(() => request.onLog?.(line)))
    this.#stopwatch = startStopwatch(components.clock)
    this.#lastProgress = components.clock.monotonic()
  }

  /** Hands the task to its process and starts the clock. */
  begin(): void {
    const { request, shape } = this.#init
    const { limits } = request
    const process = this.#process
    process.allow(frameLimitsWhileRunning(limits.outputBytes))
    process.listen({
      onFrame: (frame) => this.#onFrame(frame),
      onFault: (code, message) => this.#fault(code, message),
    })
    const load = { ...limits, memoryBytes: linearMemoryLimit(limits), stateWords: shape.stateWords }
    process.send('load', encodeLoadHeader(load), request.module)
    if (request.spooledInput === undefined) {
      process.send('input', request.input)
      this.#sendStateAndGo()
    } else void this.#streamInput(request.spooledInput)
    this.#stopTimeLimit = limitCpuTime(this.#components.timers, {
      limit: limits.wallTime,
      // Where the system does not report CPU time, the time during which the task was not frozen stands in for it.
      used: async () =>
        ((await process.usage())?.cpuTime ?? this.#stopwatch.timeIn('running')) + this.#readCost,
      isFrozen: () => this.#freezing !== null,
      onExceeded: (message) => this.#fault('fault/wall-time', message),
    })
  }

  async freeze(): Promise<void> {
    if (this.#decided) return
    if (this.#freezing === null) {
      this.#freezing = this.#process.freeze()
      this.#stopwatch.enter('frozen')
    }
    await this.#freezing
  }

  async thaw(): Promise<void> {
    if (this.#freezing === null || this.#decided) return
    this.#freezing = null
    this.#stopwatch.enter('running')
    await this.#process.thaw()
  }

  async kill(reason: string): Promise<void> {
    this.#decide({ kind: 'killed', reason })
    await this.#process.kill()
  }

  async checkpoint(): Promise<void> {
    if (this.#init.shape.entry !== 'step') {
      throw new AskeeError('sandbox/not-stepwise', 'expected a module with step(), this one has run()')
    }
    if (this.#decided || this.#isSuspending || this.#isSealing) return
    this.#isSuspending = true
    if (this.#hasStarted) this.#process.send('suspend')
  }

  async usage(): Promise<TaskResourceUsage> {
    const { cpuTime, peakMemoryBytes } = (await this.#process.usage()) ?? this.#self
    return {
      cpuTime: cpuTime + Math.floor(this.#readCost),
      wallTime: this.#stopwatch.timeIn('running'),
      frozenTime: this.#stopwatch.timeIn('frozen'),
      peakMemoryBytes,
    }
  }

  async #streamInput(input: SpooledInput): Promise<void> {
    try {
      await this.#process.sendStream('input', input.byteLength, readSpooledInput(input))
      if (!this.#decided) this.#sendStateAndGo()
    } catch (error) {
      this.#fault('fault/input', errorText(error))
    }
  }

  #sendStateAndGo(): void {
    const { resumeFromSpool } = this.#init.request
    if (this.#state !== null) this.#process.send('checkpoint', this.#state)
    this.#state = null
    if (resumeFromSpool === undefined) this.#go()
    else void this.#resume(resumeFromSpool)
  }

  #go(): void {
    this.#hasStarted = true
    this.#process.send('go', encodeGoFramePayload(this.#init.request.stopAt))
    if (this.#isSuspending) this.#process.send('suspend')
  }

  async #resume(checkpoint: SpooledCheckpoint): Promise<void> {
    const { request, bounds } = this.#init
    try {
      const state = readSpooledState(checkpoint, { module: request.module, input: inputOf(request) }, bounds)
      await this.#process.sendStream('checkpoint', checkpoint.byteLength - ENVELOPE_BYTES, state)
      if (!this.#decided) this.#go()
    } catch (error) {
      this.#fault('fault/bad-checkpoint', errorText(error))
    }
  }

  #onFrame(frame: Frame): void {
    if (this.#decided || this.#isSealing) return
    if (this.#isReading) throw new AskeeError('sandbox/frame', `expected no ${frame.name} before DATA`)
    if (!this.#hasStarted && frame.name !== 'fault')
      throw new AskeeError('sandbox/frame', `expected no ${frame.name} before GO`)
    if (frame.name === 'read') {
      void this.#onRead(decodeReadRequest(frame.payload))
      return
    }
    // The pieces of a checkpoint or a result are one frame.
    if (this.#receiver === null && this.#resultReceiver === null) this.#frames += 1
    const seconds = (this.#stopwatch.timeIn('running') + this.#stopwatch.timeIn('frozen')) / 1000
    if (this.#frames > FRAMES_AT_ONCE + FRAMES_PER_SECOND * seconds) {
      throw new AskeeError('sandbox/frame', `expected fewer frames than ${this.#frames} in ${seconds} s`)
    }
    const { limits } = this.#init.request
    if (frame.name === 'log') this.#log(frame.payload)
    else if (frame.name === 'progress') this.#onProgress(decodeProgress(frame.payload, limits.fuel))
    else if (frame.name === 'checkpoint') this.#onCheckpoint(frame)
    else if (frame.name === 'fault') {
      const { code, message } = decodeFault(frame.payload)
      this.#fault(code, message)
    } else if (frame.totalBytes !== undefined) this.#onResultPiece(frame.payload, frame.totalBytes)
    else {
      const { result, self } = decodeResult(frame.payload, limits.fuel)
      this.#self = self
      this.#decide({ kind: 'completed', result })
    }
  }

  async #onRead({ offset, length }: { offset: number; length: number }): Promise<void> {
    const { shared } = this.#init.request
    const count = Math.max(0, Math.min(length, (shared?.size ?? 0) - offset))
    this.#readCost += READ_COST + count * READ_COST_PER_BYTE
    this.#isReading = true
    try {
      const bytes = (count > 0 ? await shared?.read(offset, count) : undefined) ?? new Uint8Array()
      // The task would take a short answer for the end of the image, and return a wrong result.
      if (bytes.byteLength !== count) throw new Error(`expected ${count} bytes, received ${bytes.byteLength}`)
      this.#isReading = false
      // A READ of no bytes asks for the image's id.
      if (!this.#decided)
        this.#process.send('data', length === 0 && shared?.id ? digestToBytes(shared.id) : bytes)
    } catch (error) {
      this.#fault('fault/shared-data', errorText(error))
    }
  }

  #onProgress({ fuel, self }: { fuel: Fuel; self: ProcessUsage }): void {
    this.#self = self
    const now = this.#components.clock.monotonic()
    if (now - this.#lastProgress < PROGRESS_PERIOD) return
    this.#lastProgress = now
    this.#emit(() => this.#init.request.onProgress?.({ fuel }))
  }

  #onResultPiece(piece: Uint8Array, frameBytes: number): void {
    if (this.#resultReceiver === null) {
      const { outputSpool = this.#components.outputSpool } = this.#init.request
      this.#resultReceiver = receiveResult(this.#init.request, outputSpool, this.#process, frameBytes)
      void this.#resultReceiver.outcome.then((outcome) => this.#decide(outcome))
    }
    const self = this.#resultReceiver.push(piece)
    if (self === undefined) return
    this.#self = self
    this.#decide(this.#resultReceiver.outcome)
  }

  #onCheckpoint({ payload, totalBytes = payload.byteLength }: Frame): void {
    const { request, bounds } = this.#init
    if (!this.#isSuspending && request.stopAt === undefined)
      throw new AskeeError('sandbox/frame', 'expected no checkpoint: none was asked for')
    if (this.#receiver === null) {
      this.#receiver = receiveCheckpoint(request, bounds, this.#process, totalBytes)
      this.#receiver.checkpoint.catch((error: unknown) =>
        this.#decide({ kind: 'fault', code: 'fault/host-memory', message: errorText(error) }),
      )
    }
    try {
      const fuel = this.#receiver.push(payload)
      if (fuel !== undefined) void this.#seal(this.#receiver, fuel)
    } catch (error) {
      throw new AskeeError('sandbox/frame', errorText(error))
    }
  }

  async #seal(receiver: CheckpointReceiver, fuel: Fuel): Promise<void> {
    // The runner may exit now, which is no longer a fault.
    this.#isSealing = true
    this.#stopTimeLimit()
    const checkpoint = await receiver.checkpoint.catch(() => undefined)
    if (checkpoint === undefined) return
    this.#process.stoppedAt?.(checkpoint)
    const saved =
      'read' in checkpoint ? { checkpoint: new Uint8Array(), spooled: checkpoint } : { checkpoint }
    this.#decide({ kind: 'checkpointed', fuel, ...saved })
  }

  #fault(code: FaultCode, message: string): void {
    if (this.#decided || this.#isSealing) return
    this.#components.logger.warn({ code, message, pid: this.#process.pid }, 'a task failed on this node')
    this.#decide({ kind: 'fault', code, message })
  }

  #decide(outcome: ExecutionOutcome | Promise<ExecutionOutcome>): void {
    if (this.#decided) return
    this.#decided = true
    this.#stopwatch.enter('stopped')
    this.#stopTimeLimit()
    this.#receiver?.close()
    this.#resultReceiver?.close()
    const gone = this.#process.kill()
    if ('then' in outcome || outcome.kind === 'completed' || outcome.kind === 'checkpointed')
      this.#outcome.resolve(outcome)
    else void Promise.all([gone, this.#resultReceiver?.outcome]).then(() => this.#outcome.resolve(outcome))
  }

  /** Calls a listener and catches its exceptions, so that they cannot crash the agent or the task. */
  #emit(call: () => void): void {
    try {
      call()
    } catch (error) {
      this.#components.logger.error({ error: errorText(error) }, 'a listener of a task failed')
    }
  }
}
