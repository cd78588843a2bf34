/** The minimum number of events retained for clients that reconnect. A client that missed more must reload its state. */
const RETAINED_EVENTS = 1000

export interface LoggedEvent {
  readonly id: string
  readonly event: object
}

/** A buffer of recent events with IDs, so that an interrupted stream can resume. */
export class EventLog {
  /** The prefix of all event IDs. It differs for each run of the agent, so that IDs from an earlier run are recognized. */
  readonly #run: string
  readonly #listeners = new Set<(logged: LoggedEvent) => void>()
  #events: LoggedEvent[] = []
  #count = 0

  constructor(run: string) {
    this.#run = run
  }

  add(event: object): void {
    const logged = { id: `${this.#run}-${++this.#count}`, event }
    this.#events.push(logged)
    if (this.#events.length >= 2 * RETAINED_EVENTS) this.#events = this.#events.slice(-RETAINED_EVENTS)
    for (const listener of this.#listeners) listener(logged)
  }

  /** Returns the events after `id`, or undefined if some of them are no longer retained. */
  after(id: string): readonly LoggedEvent[] | undefined {
    const [run, number] = id.split('-')
    const missed = this.#count - Number(number)
    if (run !== this.#run || !(missed >= 0 && missed <= this.#events.length)) return undefined
    return missed === 0 ? [] : this.#events.slice(-missed)
  }

  onEvent(listener: (logged: LoggedEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }
}
