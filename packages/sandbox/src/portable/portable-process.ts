import { AskeeError, type Clock, type Timers } from '@askee/core'
import { openProcess, type ProcessControl, type ProcessSample, type TaskHandle } from '@askee/idle/freezer'
import type { FrameName, FrameSizeLimits } from '../frames.ts'
import type { TaskExecutionComponents } from '../task-execution.ts'
import {
  type ProcessUsage,
  type ReusableProcess,
  type RunnerListener,
  registerWithFreezer,
} from '../task-process.ts'
import { INITIAL_THROTTLE_STATE, nextThrottleState, type ThrottleState } from '../throttle.ts'
import type { RunnerProcess } from './runner-process.ts'

/** Interval for polling a task's memory and CPU time. A task can exceed its limits for that long. */
const WATCH_PERIOD = 100
const STOP_POLL = 1

export interface PortableProcessLimits {
  /** Limit on resident memory. Exceeding it ends the task with a fault. */
  readonly bytes: number
  /** CPU limit as a percentage of one core. */
  readonly cpuPercent: number
}

/** A runner that this process supervises, by suspending it and by polling its memory and CPU time. */
export class PortableProcess implements ReusableProcess {
  readonly pid: number | undefined
  readonly exited: Promise<void>
  readonly #timers: Timers
  readonly #clock: Clock
  readonly #runner: RunnerProcess
  readonly #limits: PortableProcessLimits
  /** Suspends and measures the runner. Null if the required system calls are unavailable. */
  readonly #control: ProcessControl | null
  readonly #baseline: ProcessSample | null
  /** This runner's registration with the freezer, which keeps it frozen while the user is active. */
  readonly #hold: TaskHandle | undefined
  #sample: ProcessSample | null
  #isFrozen = false
  #throttle: ThrottleState = INITIAL_THROTTLE_STATE
  /** When the runner's CPU time was last read to enforce its CPU limit. */
  #sampledAt: number
  #counted = 0
  #cancelWatch = (): void => {}

  constructor(
    { timers, clock, freezer }: TaskExecutionComponents,
    runner: RunnerProcess,
    limits: PortableProcessLimits,
  ) {
    this.#timers = timers
    this.#clock = clock
    this.#runner = runner
    this.#limits = limits
    this.#sampledAt = clock.monotonic()
    this.pid = runner.pid
    this.exited = runner.exited
    this.#hold = registerWithFreezer(freezer, runner, 'runner')
    this.#control = runner.pid === undefined ? null : openProcess(runner.pid)
    void runner.exited.then(() => this.#control?.close())
    this.#baseline = this.#control?.sample() ?? null
    this.#sample = this.#baseline
    this.#counted = this.#baseline?.cpuTime ?? 0
  }

  get isGone(): boolean {
    return this.#runner.isGone
  }

  listen(listener: RunnerListener): void {
    this.#cancelWatch()
    this.#runner.listen(listener)
    this.#cancelWatch = this.#timers.every(WATCH_PERIOD, () => this.#watch(listener))
  }

  allow(caps: FrameSizeLimits): void {
    this.#runner.allow(caps)
  }

  send(name: FrameName, ...parts: readonly Uint8Array[]): void {
    this.#runner.send(name, ...parts)
  }

  sendStream(name: FrameName, bytes: number, parts: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#runner.sendStream(name, bytes, parts)
  }

  setReading(isReading: boolean): void {
    this.#runner.setReading(isReading)
  }

  freeze(): Promise<void> {
    if (this.#control === null) {
      throw new AskeeError('sandbox/unsupported', 'this system cannot freeze a process; kill it instead')
    }
    this.#isFrozen = true
    this.#updateSuspension()
    return this.#untilStopped()
  }

  async thaw(): Promise<void> {
    this.#isFrozen = false
    this.#updateSuspension()
  }

  kill(): Promise<void> {
    this.#cancelWatch()
    this.#takeSample()
    return this.#runner.kill()
  }

  get used(): ProcessUsage | null {
    if (this.#sample === null) return null
    return {
      cpuTime: Math.max(0, this.#sample.cpuTime - (this.#baseline?.cpuTime ?? 0)),
      peakMemoryBytes: this.#sample.peakBytes,
    }
  }

  async usage(): Promise<ProcessUsage | null> {
    this.#takeSample()
    return this.used
  }

  usageAfterResult(): Promise<ProcessUsage | null> {
    return this.usage()
  }

  async #untilStopped(): Promise<void> {
    while (this.#isFrozen && !this.#runner.isGone && this.#control?.isRunning()) {
      await this.#timers.sleep(STOP_POLL)
    }
  }

  /** Suspends the process if it is frozen or throttled, and resumes it otherwise. */
  #updateSuspension(): void {
    if (this.#runner.isGone) return
    if (this.#isFrozen || this.#throttle.stands) {
      this.#control?.suspend()
      this.#hold?.freeze()
    } else if (this.#hold === undefined) this.#control?.resume()
    else this.#hold.thaw()
  }

  #watch(listener: RunnerListener): void {
    this.#takeSample()
    this.#keepShare()
    const { bytes } = this.#limits
    const resident = this.#sample?.residentBytes ?? 0
    if (resident <= bytes) return
    listener.onFault('fault/host-memory', `expected a process of at most ${bytes} bytes, found ${resident}`)
  }

  #keepShare(): void {
    const { cpuPercent } = this.#limits
    const now = this.#clock.monotonic()
    const used = this.#sample?.cpuTime ?? 0
    const [elapsed, spent] = [now - this.#sampledAt, used - this.#counted]
    this.#sampledAt = now
    this.#counted = used
    if (cpuPercent >= 100) return
    const { stands } = this.#throttle
    this.#throttle = nextThrottleState(this.#throttle, elapsed, spent, cpuPercent / 100)
    if (this.#throttle.stands !== stands) this.#updateSuspension()
  }

  #takeSample(): void {
    if (this.#runner.isGone) return
    const sample = this.#control?.sample() ?? null
    // A process that has just exited shows no memory, so keep the previous sample.
    if (sample !== null && sample.peakBytes > 0) this.#sample = sample
  }
}
