import { type Clock, concat, errorText, type Milliseconds } from '@askee/core'
import { CELL, createSharedChannel, type FrameMessage, type SharedChannel } from '@askee/sandbox/browser'
import {
  type ExecutionRequest,
  type FrameName,
  linearMemoryLimit,
  NOOP_LISTENER,
  type ProcessUsage,
  type ReusableProcess,
  type RunnerListener,
  readModuleMetadata,
} from '@askee/sandbox/runner'
import { type HostedWorker, startWorker } from '../assets.ts'

/** Usage is polled more often than this, so a longer gap means that the device slept or the browser froze the tab. */
const MAX_SAMPLE: Milliseconds = 15_000

/** A runner in a Web Worker. */
export class WorkerProcess implements ReusableProcess {
  readonly pid = undefined
  readonly #exit = Promise.withResolvers<void>()
  readonly exited = this.#exit.promise
  isGone = false
  readonly #clock: Clock
  #worker!: HostedWorker
  #channel!: SharedChannel
  /** The channel of the worker that sent the last READ. */
  #reader: SharedChannel | undefined
  #listener: RunnerListener = NOOP_LISTENER
  #cpuPercent = 100
  #memoryBytes = 0
  /**
   * The frames that start the current task, if it has no steps. A browser cannot pause such a task, so a freeze ends its worker,
   * and a thaw starts it again.
   */
  #replay: Map<FrameName, readonly Uint8Array[]> | undefined
  /** Set while frozen. Resolves when the runner has stopped. */
  #freezing: PromiseWithResolvers<void> | undefined
  #freezes = 0
  #isComputing = false
  #cpuTime: Milliseconds = 0
  #sampledAt: Milliseconds = 0

  constructor(clock: Clock) {
    this.#clock = clock
    this.#spawn()
  }

  /** Applies the limits of the first task. Later tasks have the same module and limits. */
  configure({ module, limits }: ExecutionRequest): this {
    this.#cpuPercent = limits.cpuPercent ?? 100
    this.#memoryBytes = linearMemoryLimit(limits)
    if (readModuleMetadata(module).entry === 'run') this.#replay = new Map()
    return this
  }

  listen(listener: RunnerListener): void {
    this.#listener = listener
  }

  /** A message arrives whole, so there is no size to check beforehand. */
  allow(): void {}

  /** A runner sends nothing after a checkpoint, so it needs no backpressure. */
  setReading(): void {}

  async sendStream(name: FrameName, _length: number, parts: AsyncIterable<Uint8Array>): Promise<void> {
    this.send(name, ...(await Array.fromAsync(parts)))
  }

  send(name: FrameName, ...parts: readonly Uint8Array[]): void {
    const payload = concat(...parts)
    if (name === 'go' || name === 'data') this.#setComputing(true)
    if (name === 'suspend') this.#signal(CELL.suspend, 1)
    else if (name === 'data') {
      if (this.#reader !== this.#channel) return
      this.#channel.data.set(payload)
      this.#signal(CELL.dataLength, payload.length + 1)
    } else {
      this.#replay?.set(name, parts)
      this.#signal(CELL.cpuPercent, this.#cpuPercent)
      this.#worker.postMessage({ name, payload } satisfies FrameMessage, [payload.buffer])
    }
  }

  async freeze(): Promise<void> {
    this.#sample()
    this.#freezing ??= Promise.withResolvers()
    this.#signal(CELL.freeze, ++this.#freezes)
    if (this.#replay !== undefined) this.#terminate()
    else if (this.#isComputing) await this.#freezing.promise
  }

  async thaw(): Promise<void> {
    if (this.#freezing === undefined || this.isGone) return
    this.#sample()
    this.#freezing.resolve()
    this.#freezing = undefined
    if (this.#replay === undefined) return this.#signal(CELL.freeze, 0)
    this.#spawn()
    for (const [name, parts] of this.#replay) this.send(name, ...parts)
  }

  async kill(): Promise<void> {
    if (this.isGone) return
    this.isGone = true
    // Chromium lets a terminated worker compute for two more seconds. This stops it after the current step.
    this.#signal(CELL.freeze, ++this.#freezes)
    this.#terminate()
    this.#exit.resolve()
    this.#listener.onFault('fault/child-died', 'the worker was terminated')
  }

  /** Browsers measure neither value. These are upper bounds: the time spent computing, and the memory limit. */
  get used(): ProcessUsage {
    this.#sample()
    return { cpuTime: this.#cpuTime, peakMemoryBytes: this.#memoryBytes }
  }

  async usage(): Promise<ProcessUsage> {
    return this.used
  }

  async usageAfterResult(): Promise<ProcessUsage> {
    return this.used
  }

  #spawn(): void {
    this.#channel = createSharedChannel()
    const onError = (text: string): void => {
      this.#listener.onFault('fault/child-died', text)
      void this.kill()
    }
    this.#worker = startWorker('tab-runner.js', (frame: FrameMessage) => this.#receive(frame), onError)
    this.#worker.postMessage(this.#channel)
  }

  #terminate(): void {
    this.#worker.terminate()
    this.#setComputing(false)
  }

  #receive({ name, payload }: FrameMessage): void {
    if (name === 'frozen') {
      this.#freezing?.resolve()
      return
    }
    if (name === 'read') this.#reader = this.#channel
    if (name !== 'log' && name !== 'progress') this.#setComputing(false)
    try {
      this.#listener.onFrame({ name: name as FrameName, payload })
    } catch (error) {
      this.#listener.onFault('fault/engine', errorText(error))
    }
  }

  #signal(cell: number, value: number): void {
    Atomics.store(this.#channel.cells, cell, value)
    Atomics.notify(this.#channel.cells, cell)
  }

  #setComputing(isComputing: boolean): void {
    this.#sample()
    this.#isComputing = isComputing
    if (!isComputing) this.#freezing?.resolve()
  }

  #sample(): void {
    const now = this.#clock.monotonic()
    if (this.#isComputing && this.#freezing === undefined)
      this.#cpuTime += (Math.min(MAX_SAMPLE, now - this.#sampledAt) * this.#cpuPercent) / 100
    this.#sampledAt = now
  }
}
