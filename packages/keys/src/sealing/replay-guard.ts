import { AskeeError, BoundedMap, getOrInsert, type NodeId, type Timestamp, toHex } from '@askee/core'
import { type EnvelopeHeader, MAX_CLOCK_SKEW } from './envelope.ts'

export interface ReplayGuardLimits {
  readonly senders: number
  /** Maximum number of cached messages of all senders, at about 150 bytes each. */
  readonly messages: number
  readonly messagesPerSender: number
  /** Maximum number of conversations per sender whose message order is tracked. The least recently used is evicted. */
  readonly conversationsPerSender: number
}

const LIMITS: ReplayGuardLimits = {
  senders: 8192,
  messages: 131_072,
  // Allows 27 messages per second for ten minutes.
  messagesPerSender: 16_384,
  conversationsPerSender: 256,
}

/** Minimum interval between scans of all senders for expired cache entries. */
const SWEEP_PERIOD = 1000

interface Sender {
  /** Expiry times by message ID. */
  readonly messages: Map<string, Timestamp>
  /** The highest sequence number received in each conversation. */
  readonly conversations: Map<string, number>
  /** The earliest time at which one of this sender's cached messages expires. */
  nextSweep: Timestamp
  /** When this sender's sequence numbers can be forgotten, because its earlier messages are then too old to accept. */
  orderedUntil: Timestamp
}

/**
 * A bounded cache of received envelopes that rejects replays and enforces message order in each conversation. Messages stay
 * cached until they expire. Setting the clock back does not make an expired message acceptable again.
 * A full cache rejects new messages, and eight senders are enough to fill it. Traffic that must survive a flood therefore uses
 * encrypted sessions, which need no cache.
 */
export class ReplayGuard {
  readonly #limits: ReplayGuardLimits
  readonly #senders = new Map<NodeId, Sender>()
  readonly #startedAt: Timestamp
  #size = 0
  #forgottenTo: Timestamp = 0
  #sweptAt: Timestamp = 0

  /** @param startedAt when this process started. Older messages are rejected, as the previous process may have accepted them */
  constructor(startedAt: Timestamp, limits: Partial<ReplayGuardLimits> = {}) {
    this.#startedAt = startedAt
    this.#limits = { ...LIMITS, ...limits }
  }

  get size(): number {
    return this.#size
  }

  /**
   * Records a message, rejecting replays and reordering. Call it only for authenticated messages, and do not await anything
   * between the other checks and this call.
   * @throws AskeeError `envelope/replay`, `envelope/reordered`, `envelope/before-start`, `envelope/replay-memory`
   */
  claim(header: EnvelopeHeader, now: Timestamp): void {
    if (header.ts < this.#startedAt) {
      throw new AskeeError('envelope/before-start', 'it was made before this agent started; send it again')
    }
    if (header.exp <= this.#forgottenTo) {
      throw new AskeeError('envelope/replay', 'it is too old to be checked for replay')
    }
    const sender = this.#senders.get(header.from)
    const mid = toHex(header.mid)
    if (sender?.messages.has(mid))
      throw new AskeeError('envelope/replay', `the message ${mid} was already received`)
    const last = sender?.conversations.get(header.conv) ?? 0
    if (header.seq <= last) {
      throw new AskeeError(
        'envelope/reordered',
        `expected a sequence above ${last} in ${header.conv}, received ${header.seq}`,
      )
    }
    this.#ensureCapacity(header.from, now)
    this.#remember(header, mid, now)
  }

  #ensureCapacity(from: NodeId, now: Timestamp): void {
    const limits = this.#limits
    const isFull = (): boolean =>
      this.#size >= limits.messages || (!this.#senders.has(from) && this.#senders.size >= limits.senders)
    this.#sweep(from, now)
    if (isFull()) this.#sweepAll(now)
    const own = this.#senders.get(from)?.messages.size ?? 0
    if (!isFull() && own < limits.messagesPerSender) return
    throw new AskeeError('envelope/replay-memory', 'too many messages at once; send it again in some minutes')
  }

  #remember({ from, exp, conv, seq }: EnvelopeHeader, mid: string, now: Timestamp): void {
    const sender = getOrInsert(this.#senders, from, () => ({
      messages: new Map(),
      conversations: new BoundedMap<string, number>(this.#limits.conversationsPerSender),
      nextSweep: Number.POSITIVE_INFINITY,
      orderedUntil: 0,
    }))
    sender.messages.set(mid, exp)
    this.#size += 1
    sender.nextSweep = Math.min(sender.nextSweep, exp)
    sender.orderedUntil = Math.max(sender.orderedUntil, now + 2 * MAX_CLOCK_SKEW)
    sender.conversations.set(conv, seq)
  }

  /** Drops the expired messages of all senders, at most once per `SWEEP_PERIOD` so that a flood stays cheap. */
  #sweepAll(now: Timestamp): void {
    if (Math.abs(now - this.#sweptAt) < SWEEP_PERIOD) return
    this.#sweptAt = now
    for (const id of this.#senders.keys()) this.#sweep(id, now)
  }

  #sweep(from: NodeId, now: Timestamp): void {
    const sender = this.#senders.get(from)
    if (sender === undefined || now < sender.nextSweep) return
    sender.nextSweep = Number.POSITIVE_INFINITY
    for (const [mid, exp] of sender.messages) {
      if (exp < now) {
        sender.messages.delete(mid)
        this.#size -= 1
        this.#forgottenTo = Math.max(this.#forgottenTo, exp)
      } else sender.nextSweep = Math.min(sender.nextSweep, exp + 1)
    }
    if (sender.messages.size > 0) return
    if (now < sender.orderedUntil) sender.nextSweep = sender.orderedUntil
    else this.#senders.delete(from)
  }
}
