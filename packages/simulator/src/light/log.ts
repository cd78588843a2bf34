import { createHash } from 'node:crypto'
import { type Envelope, EVENT_KINDS, type NodeIndex } from '../shared/world.ts'

/** Size of one log entry: time, event kind and node. */
const ENTRY = 13
const ENTRIES = 4096
/** Number of recent events shown when an invariant is violated. */
const RECENT_EVENTS = 24
const NAMES = Object.keys(EVENT_KINDS)

type LoggedEvent = readonly [at: number, kind: number, nodeIndex: NodeIndex, detail: unknown]

/** Hashes all events of a run, and keeps the most recent ones for error messages. */
export class EventLog {
  readonly #hash = createHash('sha256')
  readonly #buffer = Buffer.alloc(ENTRY * ENTRIES)
  /** A ring buffer. */
  readonly #recent: LoggedEvent[] = []
  #used = 0
  count = 0

  add(at: number, kind: number, nodeIndex: NodeIndex, detail: unknown): void {
    if (this.#used === this.#buffer.length) this.#flush()
    this.#buffer.writeDoubleLE(at, this.#used)
    this.#buffer.writeUInt8(kind, this.#used + 8)
    this.#buffer.writeInt32LE(nodeIndex, this.#used + 9)
    this.#used += ENTRY
    this.#recent[this.count++ % RECENT_EVENTS] = [at, kind, nodeIndex, detail]
  }

  digest(): string {
    this.#flush()
    return this.#hash.copy().digest('hex')
  }

  /** The most recent events as text, oldest first. */
  last(): string[] {
    const oldest = this.count % RECENT_EVENTS
    return [...this.#recent.slice(oldest), ...this.#recent.slice(0, oldest)].map(
      ([at, kind, node, detail]) =>
        `${(at / 1000).toFixed(3)} s  n${node} ${NAMES[kind]}${describe(kind, detail)}`,
    )
  }

  #flush(): void {
    this.#hash.update(this.#buffer.subarray(0, this.#used))
    this.#used = 0
  }
}

function describe(kind: number, detail: unknown): string {
  if (kind !== EVENT_KINDS.arrived && kind !== EVENT_KINDS.returned) return ''
  const { from, message } = detail as Envelope
  return ` from n${from}: ${JSON.stringify(message, (_, value) => (typeof value === 'bigint' ? `${value}` : value))}`
}
