import type { Clock, Milliseconds, Timers } from '@askee/core'
import { type Execution, FRESH_PACE, nextPace, type Pace } from '@askee/sandbox'
import { Meter } from './meter.ts'

interface Running {
  /** The token that it runs under. */
  readonly consent: string
  readonly execution: Execution
  /** Told when the task cannot be frozen: then it must not run at all. */
  readonly giveUp: (error: unknown) => void
  isFrozen: boolean
  /** Processor time that was counted. */
  counted: Milliseconds
  readonly processor: Meter
  memoryBytes: number
}

/** What the tasks of a consent take, each for itself: the most that one of them does. */
export interface TaskUse {
  /** Of one processor, in per cent. */
  readonly processor: number
  readonly memoryBytes: number
}

/** Between two looks at what the tasks take, while they are held to a share, and while they are not. */
const TURN: Milliseconds = 100
const LOOK: Milliseconds = 1000

/** A hand on every task that runs. All stand still together: when they shall, and for moments when they take more than their share. */
export class Executions {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #running = new Set<Running>()
  #shallStand = false
  #processors = Number.POSITIVE_INFINITY
  #pace: Pace = FRESH_PACE
  /** Processor time that was counted since the last turn, and when that was. */
  #spent: Milliseconds = 0
  #looked: Milliseconds
  #isLooking = false
  readonly #all: Meter
  /** Between two turns; null while none are taken. */
  #period: Milliseconds | null = null
  #cancelTurns = (): void => {}

  constructor({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    this.#clock = clock
    this.#timers = timers
    this.#looked = clock.monotonic()
    this.#all = new Meter(clock)
  }

  /** The returned function says that it is over. */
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

  /** All tasks together keep no more processors busy than this, on average. */
  limit(processors: number): void {
    this.#processors = processors
    this.#settle()
  }

  /** How many processors all tasks together keep busy. */
  get processors(): number {
    return this.#all.perSecond / 1000
  }

  /** How many they may; none is the limit when that is not finite. */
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
        // Where nothing can be frozen a share cannot be kept either; a person's wish is.
        running.isFrozen = false
        if (this.#shallStand) giveUp(error)
      })
    }
  }

  /** Turns are taken while something runs. */
  #keepTurns(): void {
    const isLimited = Number.isFinite(this.#processors)
    if (!isLimited) this.#pace = FRESH_PACE
    const period = this.#running.size === 0 || this.#shallStand ? null : isLimited ? TURN : LOOK
    if (period === this.#period) return
    this.#period = period
    this.#cancelTurns()
    if (period === null) return
    this.#cancelTurns = this.#timers.every(period, () => void this.#turn())
    // What stood when the last task ended need not stand now.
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

  /** Adds what the task took since it was counted last. Never rejects. */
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
