import type { Clock, Milliseconds, Timers } from '@askee/core'
import {
  INITIAL_THROTTLE_STATE,
  nextThrottleState,
  type RunningTaskHandle,
  type ThrottleState,
} from '@askee/sandbox'
import { SAMPLE_PERIOD, THROTTLE_PERIOD } from '../timing.ts'
import { RateMeter } from './rate-meter.ts'

interface TrackedExecution {
  /** The consent token that the task runs under. */
  readonly consent: string
  readonly execution: RunningTaskHandle
  /** Called if the task cannot be frozen, in which case it must be killed. */
  readonly onUnfreezable: (error: unknown) => void
  readonly onMemory: ((bytes: number) => void) | undefined
  isFrozen: boolean
  /** CPU time counted so far. */
  counted: Milliseconds
  readonly processor: RateMeter
  memoryBytes: number
}

/** The highest resource use by any single task of a consent. */
export interface PeakTaskUsage {
  /** CPU use, in percent of one CPU. */
  readonly processor: number
  readonly memoryBytes: number
}

/** Freezes and thaws all running tasks together: on request, and briefly whenever they exceed the CPU limit. */
export class CpuThrottle {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #running = new Set<TrackedExecution>()
  #isFreezeRequested = false
  #processors = Number.POSITIVE_INFINITY
  #pace: ThrottleState = INITIAL_THROTTLE_STATE
  /** The CPU time that all tasks have used since the last sample. */
  #spent: Milliseconds = 0
  #sampledAt: Milliseconds
  #isSampling = false
  readonly #all: RateMeter
  /** The sampling interval, or null while sampling is off. */
  #period: Milliseconds | null = null
  #stopSampling = (): void => {}

  constructor({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    this.#clock = clock
    this.#timers = timers
    this.#sampledAt = clock.monotonic()
    this.#all = new RateMeter(clock)
  }

  /** Tracks an execution until the returned function is called. `onMemory` receives each sample of its peak memory. */
  add(
    consent: string,
    execution: RunningTaskHandle,
    onUnfreezable: (error: unknown) => void,
    onMemory?: (bytes: number) => void,
  ): () => void {
    const fresh = { isFrozen: false, counted: 0, processor: new RateMeter(this.#clock), memoryBytes: 0 }
    const running = { consent, execution, onUnfreezable, onMemory, ...fresh }
    this.#running.add(running)
    this.#applyFreeze()
    return () => {
      this.#running.delete(running)
      void this.#count(running)
      this.#applyFreeze()
    }
  }

  setFrozen(isFrozen: boolean): void {
    this.#isFreezeRequested = isFrozen
    this.#applyFreeze()
  }

  /** Whether the governor has frozen all tasks. */
  get isFrozen(): boolean {
    return this.#isFreezeRequested
  }

  /** Limits the average number of CPUs that all tasks together keep busy. */
  limit(processors: number): void {
    this.#processors = processors
    this.#applyFreeze()
  }

  /** The number of CPUs that all tasks together keep busy. */
  get processors(): number {
    return this.#all.perSecond / 1000
  }

  /** The CPU limit, or infinity if there is none. */
  get limited(): number {
    return this.#processors
  }

  /** Returns the highest CPU and memory use of any task that runs under one of these consent tokens. */
  useOf(consents: readonly string[]): PeakTaskUsage {
    const own = [...this.#running].filter(({ consent }) => consents.includes(consent))
    return {
      processor: Math.max(0, ...own.map(({ processor }) => processor.perSecond / 10)),
      memoryBytes: Math.max(0, ...own.map(({ memoryBytes }) => memoryBytes)),
    }
  }

  #applyFreeze(): void {
    this.#scheduleSampling()
    for (const running of this.#running) {
      const shouldFreeze = this.#isFreezeRequested || this.#pace.stands
      if (running.isFrozen === shouldFreeze) continue
      running.isFrozen = shouldFreeze
      const { execution, onUnfreezable } = running
      void (shouldFreeze ? execution.freeze() : execution.thaw()).catch((error: unknown) => {
        // Without freezing, the CPU limit goes unenforced, but a requested freeze kills the task.
        running.isFrozen = false
        if (this.#isFreezeRequested) onUnfreezable(error)
      })
    }
  }

  /** Samples CPU use while any task is running. */
  #scheduleSampling(): void {
    const isLimited = Number.isFinite(this.#processors)
    if (!isLimited) this.#pace = INITIAL_THROTTLE_STATE
    const interval = isLimited ? THROTTLE_PERIOD : SAMPLE_PERIOD
    const period = this.#running.size === 0 || this.#isFreezeRequested ? null : interval
    if (period === this.#period) return
    this.#period = period
    this.#stopSampling()
    if (period === null) return
    this.#stopSampling = this.#timers.every(period, () => void this.#sample())
    // Throttling that was in force when the last task ended may no longer be needed.
    if (isLimited) void this.#sample()
  }

  async #sample(): Promise<void> {
    if (this.#isSampling) return
    this.#isSampling = true
    await Promise.all([...this.#running].map((running) => this.#count(running)))
    this.#isSampling = false
    if (this.#period === null) return
    const now = this.#clock.monotonic()
    if (Number.isFinite(this.#processors))
      this.#pace = nextThrottleState(this.#pace, now - this.#sampledAt, this.#spent, this.#processors)
    this.#sampledAt = now
    this.#spent = 0
    this.#applyFreeze()
  }

  /** Adds the CPU time that the task used since the last sample. Never rejects. */
  async #count(running: TrackedExecution): Promise<void> {
    const use = await running.execution.usage().catch(() => null)
    const more = Math.max(0, (use?.cpuTime ?? 0) - running.counted)
    running.counted += more
    running.processor.add(more)
    running.memoryBytes = use?.peakMemoryBytes ?? running.memoryBytes
    running.onMemory?.(running.memoryBytes)
    this.#all.add(more)
    this.#spent += more
  }
}
