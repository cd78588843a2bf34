/** Events kept for clients that were away for a moment; whoever missed more reads everything anew. */
const KEPT = 1000

export interface LoggedEvent {
  readonly id: string
  readonly event: object
}

/** The last events, each with an id, so that a stream goes on where it was cut. */
export class EventLog {
  /** Ids of another run of the agent mean nothing here. */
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
    if (this.#events.length >= 2 * KEPT) this.#events = this.#events.slice(-KEPT)
    for (const listener of this.#listeners) listener(logged)
  }

  /** What came after the event with this id; undefined when some of it is not kept any more. */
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
