import {
  type Clock,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type Timers,
  utf8,
} from '@askee/core'
import { REVOCATION_TOPIC } from './topic.ts'

type Components = Readonly<{ mesh: Mesh; clock: Clock; timers: Timers; logger: Logger }>

/** How many times a revocation is gossiped, over about four minutes. Afterwards only direct requests and the DHT deliver it. */
const ROUNDS = 8

interface Broadcast {
  readonly certificate: string
  rounds: number
  /** Monotonic time of the next broadcast. */
  due: Milliseconds
}

/**
 * Gossips each revocation at once, then repeats it with exponential backoff for nodes behind a network partition. New
 * revocations go first and only one repeat is sent per round, so repeats never exhaust the topic's rate limit.
 */
export class RevocationRebroadcaster {
  readonly #components: Components
  readonly #first: Milliseconds
  readonly #broadcasts = new Map<string, Broadcast>()
  #end: (() => void) | null = null
  #isBusy = false

  /** @param first the initial backoff, which is also the interval between rounds */
  constructor(components: Components, first: Milliseconds) {
    this.#components = components
    this.#first = first
  }

  add(certificate: string): void {
    this.#broadcasts.set(certificate, { certificate, rounds: 0, due: Number.NEGATIVE_INFINITY })
    this.#end ??= this.#components.timers.every(this.#first, () => void this.#round())
    void this.#round()
  }

  stop(): void {
    this.#end?.()
    this.#end = null
    this.#broadcasts.clear()
  }

  async #round(): Promise<void> {
    if (this.#isBusy) return
    this.#isBusy = true
    try {
      for (let next = this.#fresh(); next !== undefined; next = this.#fresh()) {
        if (!(await this.#publish(next))) return
      }
      const due = this.#due()
      if (due !== undefined) await this.#publish(due)
    } finally {
      this.#isBusy = false
    }
  }

  #fresh(): Broadcast | undefined {
    return [...this.#broadcasts.values()].find(({ rounds }) => rounds === 0)
  }

  /** Returns the most overdue broadcast, and drops those that were sent `ROUNDS` times. */
  #due(): Broadcast | undefined {
    const at = this.#components.clock.monotonic()
    for (const { certificate, rounds } of [...this.#broadcasts.values()]) {
      if (rounds >= ROUNDS) this.#broadcasts.delete(certificate)
    }
    if (this.#broadcasts.size === 0) this.stop()
    return [...this.#broadcasts.values()].filter(({ due }) => at >= due).sort((a, b) => a.due - b.due)[0]
  }

  /** Gossips a certificate. Returns false without peers or over the rate limit; the next round then retries. */
  async #publish(broadcast: Broadcast): Promise<boolean> {
    const { mesh, clock, logger } = this.#components
    try {
      await mesh.publish(REVOCATION_TOPIC, utf8(broadcast.certificate))
    } catch (error) {
      logger.debug({ error: errorText(error) }, 'a revocation was not published')
      return false
    }
    broadcast.due = clock.monotonic() + this.#first * 2 ** broadcast.rounds++
    return true
  }
}
