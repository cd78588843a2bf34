import type { Clock, Milliseconds, Timers } from '@askee/core'
import { type Execution, FRESH_PACE, nextPace, type Pace } from '@askee/sandbox'
import { Meter } from './meter.ts'

interface Running {
  /** The consent token that the task runs under. */
  readonly consent: string
  readonly execution: Execution
  /** Called if the task cannot be frozen, in which case it must be killed. */
  readonly giveUp: (error: unknown) => void
  isFrozen: boolean
  /** CPU time counted so far. */
  counted: Milliseconds
  readonly processor: Meter
  memoryBytes: number
}

/** The highest resource use by any single task of a consent. */
export interface TaskUse {
  /** Percent of one CPU. */
  readonly processor: number
  readonly memoryBytes: number
}

/** Intervals for sampling CPU use, with and without a CPU limit. */
const TURN: Milliseconds = 100
const LOOK: Milliseconds = 1000

/** Controls all running tasks. It freezes them together, on request and briefly when they exceed the CPU limit. */
export class Executions {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #running = new Set<Running>()
  #shallStand = false
  #processors = Number.POSITIVE_INFINITY
  #pace: Pace = FRESH_PACE
  /** CPU time counted since the last sample, and the time of that sample. */
  #spent: Milliseconds = 0
  #looked: Milliseconds
  #isLooking = false
  readonly #all: Meter
  /** The sampling interval, or null while sampling is off. */
  #period: Milliseconds | null = null
  #cancelTurns = (): void => {}

  constructor({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    this.#clock = clock
    this.#timers = timers
    this.#looked = clock.monotonic()
    this.#all = new Meter(clock)
  }

  /** Tracks an execution until the returned function is called. */
  add(consent: string, execution: Execution, giveUp: (error: unknown) => void): () => void {
    const fresh = { isFrozen: false, counted: 0, processor: new Meter(this.#clock), memoryBytes: 0 }
    const running = { consent, execution, giveUp, ...fresh }
    this.#running.add(running)
    this.#settle()
    return () => {
      this.#running.delete(running)
      void this.#count(running)
      this.#settle()
    }
  }

  stand(stand: boolean): void {
    this.#shallStand = stand
    this.#settle()
  }

  /** Whether the governor has frozen all tasks. */
  get isFrozen(): boolean {
    return this.#shallStand
  }

  /** Limits the average number of CPUs that all tasks together keep busy. */
  limit(processors: number): void {
    this.#processors = processors
    this.#settle()
  }

  /** The number of CPUs that all tasks together keep busy. */
  get processors(): number {
    return this.#all.perSecond / 1000
  }

  /** The CPU limit, or infinity if there is none. */
  get limited(): number {
    return this.#processors
  }

  /** @param consents tokens of one consent */
  useOf(consents: readonly string[]): TaskUse {
    const own = [...this.#running].filter(({ consent }) => consents.includes(consent))
    return {
      processor: Math.max(0, ...own.map(({ processor }) => processor.perSecond / 10)),
      memoryBytes: Math.max(0, ...own.map(({ memoryBytes }) => memoryBytes)),
    }
  }

  #settle(): void {
    this.#keepTurns()
    for (const running of this.#running) {
      const shall = this.#shallStand || this.#pace.stands
      if (running.isFrozen === shall) continue
      running.isFrozen = shall
      const { execution, giveUp } = running
      void (shall ? execution.freeze() : execution.thaw()).catch((error: unknown) => {
        // Without freezing, the CPU limit goes unenforced, but a requested freeze kills the task.
        running.isFrozen = false
        if (this.#shallStand) giveUp(error)
      })
    }
  }

  /** Samples CPU use while any task is running. */
  #keepTurns(): void {
    const isLimited = Number.isFinite(this.#processors)
    if (!isLimited) this.#pace = FRESH_PACE
    const period = this.#running.size === 0 || this.#shallStand ? null : isLimited ? TURN : LOOK
    if (period === this.#period) return
    this.#period = period
    this.#cancelTurns()
    if (period === null) return
    this.#cancelTurns = this.#timers.every(period, () => void this.#turn())
    // Throttling that was in force when the last task ended may no longer be needed.
    if (isLimited) void this.#turn()
  }

  async #turn(): Promise<void> {
    if (this.#isLooking) return
    this.#isLooking = true
    await Promise.all([...this.#running].map((running) => this.#count(running)))
    this.#isLooking = false
    if (this.#period === null) return
    const now = this.#clock.monotonic()
    if (Number.isFinite(this.#processors))
      this.#pace = nextPace(this.#pace, now - this.#looked, this.#spent, this.#processors)
    this.#looked = now
    this.#spent = 0
    this.#settle()
  }

  /** Adds the CPU time that the task used since the last sample. Never rejects. */
  async #count(running: Running): Promise<void> {
    const use = await running.execution.usage().catch(() => null)
    const more = Math.max(0, (use?.cpuTime ?? 0) - running.counted)
    running.counted += more
    running.processor.add(more)
    running.memoryBytes = use?.peakMemoryBytes ?? running.memoryBytes
    this.#all.add(more)
    this.#spent += more
  }
}
