import { createHash } from 'node:crypto'
import type { Logger, Milliseconds } from '@askee/core'
import { VirtualTime } from '@askee/core/testing'
import { SECOND } from '@askee/core/units'
import { SeededRandom } from '../shared/random.ts'
import { START_TIME } from '../shared/world.ts'

/** Number of recent events shown when an invariant is violated. */
const RECENT_EVENTS = 24

export interface WorldInit {
  readonly seed: number
  /**
   * The heartbeat period. The product's is one second. Simulations of long tasks use a longer one, and then the silence timeout
   * and the periods of polls, announcements and checkpoints grow with it.
   */
  readonly tick?: Milliseconds
  /** Receives each event as a line of text. */
  readonly onEvent?: (line: string) => void
}

/** The time, the randomness and the event log that the machines of one simulation share. */
export class World {
  readonly time = new VirtualTime(START_TIME)
  readonly random: SeededRandom
  readonly tick: Milliseconds
  /** The number of events, and the number and total size of the requests and responses among them. */
  readonly counts = { events: 0, messages: 0, bytes: 0 }
  /** The first invariant that was violated, with the events that led to it. */
  violation: { readonly message: string; readonly events: readonly string[] } | undefined
  readonly #hash = createHash('sha256')
  readonly #recent: string[] = []
  readonly #onEvent: WorldInit['onEvent']

  constructor({ seed, tick = SECOND, onEvent }: WorldInit) {
    this.random = new SeededRandom(seed)
    this.tick = tick
    this.#onEvent = onEvent
  }

  get elapsed(): Milliseconds {
    return this.time.now() - START_TIME
  }

  /** Returns a random source for one machine, so that its draws do not change those of the others. */
  forkRandom(): SeededRandom {
    return new SeededRandom(this.random.below(2 ** 32))
  }

  log(machine: string, text: string): void {
    const line = `${this.elapsed / SECOND} s  ${machine}: ${text}`
    this.counts.events++
    this.#hash.update(line)
    this.#onEvent?.(line)
    if (this.#recent.push(line) > RECENT_EVENTS) this.#recent.shift()
  }

  logMessage(body: Uint8Array): void {
    this.counts.events++
    this.counts.messages++
    this.counts.bytes += body.byteLength
    this.#hash.update(body)
  }

  /** The SHA-256 of all events and messages so far. */
  digest(): string {
    return this.#hash.copy().digest('hex')
  }

  violated(message: string): void {
    this.violation ??= { message: `${message} (at ${this.elapsed / SECOND} s)`, events: [...this.#recent] }
  }

  /** Advances time until `isDone` holds or an invariant is violated, for at most `span`. Returns false if the span ran out. */
  advance(span: Milliseconds, isDone?: () => boolean): Promise<boolean> {
    return this.time.advance(span, () => this.violation !== undefined || isDone?.() === true)
  }

  /** Returns a logger that adds the product's warnings and errors to the event log. */
  loggerOf(machine: string, onError: (text: string) => void): Logger {
    const format = (fields: object, message: string): string =>
      'error' in fields ? `${message}: ${fields.error}` : message
    const logger: Logger = {
      debug() {},
      info() {},
      warn: (fields, message) => this.log(machine, `warning: ${format(fields, message)}`),
      error: (fields, message) => {
        this.log(machine, `error: ${format(fields, message)}`)
        onError(format(fields, message))
      },
      child: () => logger,
    }
    return logger
  }
}
