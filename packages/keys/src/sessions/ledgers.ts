import { AskeeError, type Milliseconds, toHex } from '@askee/core'
import {
  type CheckpointWithDigests,
  hashFrame,
  joinMessageDigests,
  MAX_MESSAGES_PER_CHECKPOINT,
  messageDigestAt,
  type SessionCheckpoint,
} from './checkpoint.ts'

/** A session checkpoint is due after this many messages in one direction. */
export const CHECKPOINT_INTERVAL_MESSAGES = 128
/** A session checkpoint is due once a sent message has gone this long without being covered by one. */
export const CHECKPOINT_PERIOD: Milliseconds = 60_000
/**
 * How long a message waits for an ordinary message to carry its checkpoint, before one is sent just for that. Peers that exchange
 * a heartbeat each minute therefore need no extra messages.
 */
export const FLUSH_DELAY: Milliseconds = 2 * CHECKPOINT_PERIOD
/** Maximum number of received messages that may be waiting for a session checkpoint to cover them. */
const MAX_UNCOVERED = 4 * CHECKPOINT_INTERVAL_MESSAGES
/** A session checkpoint may cover messages that have not arrived yet. This is the maximum number of such messages. */
const MAX_COVERED_IN_ADVANCE = MAX_MESSAGES_PER_CHECKPOINT
/** The session ends if a received message is not covered by a checkpoint within this time. */
const MAX_WAIT: Milliseconds = 3 * CHECKPOINT_PERIOD

/** To save memory, messages that are recorded within this interval share one timestamp in a `WaitTracker`. */
const MARK_PERIOD: Milliseconds = 1000

/**
 * A message's role in session checkpoints. `waits` marks an ordinary message, which a later checkpoint must cover. `carries`
 * marks a message that only delivers a checkpoint, and so must not trigger another checkpoint.
 */
export type MessageCheckpointRole = 'waits' | 'carries'

/** A summary of a session's messages in one direction. */
export interface Transcript {
  /** A SHA-256 chain over the messages' digests in sequence order, in hexadecimal. Empty if there were no messages. */
  readonly hash: string
  readonly messages: number
  /** How many of the messages their sender's checkpoints cover. */
  readonly signed: number
}

function extendChain(chain: string, leaf: string): string {
  return hashFrame(joinMessageDigests([chain, leaf]))
}

/** Tracks how long messages have waited for a checkpoint or an acknowledgment. It stores at most one timestamp per second. */
class WaitTracker {
  #marks: { to: number; readonly at: Milliseconds }[] = []

  add(seq: number, at: Milliseconds): void {
    const last = this.#marks.at(-1)
    if (last === undefined || at - last.at >= MARK_PERIOD) this.#marks.push({ to: seq, at })
    else last.to = Math.max(last.to, seq)
  }

  /** Stops tracking the messages up to the sequence number `to`. */
  end(to: number): void {
    this.#marks = this.#marks.filter((mark) => mark.to > to)
  }

  /** How long the oldest tracked message has waited at time `at`, or 0 if none is waiting. */
  since(at: Milliseconds): Milliseconds {
    return at - (this.#marks[0]?.at ?? at)
  }
}

/** Digests of the sent messages, kept until the peer acknowledges a checkpoint that covers them. */
export class SentMessageDigests {
  /** The digests of the unacknowledged messages, starting at the sequence number `#first`. */
  readonly #leaves: string[] = []
  #first = 1
  /** The highest sequence number that a sent checkpoint covers. */
  #signedTo = 0
  #chain = ''
  readonly #unsigned = new WaitTracker()
  readonly #unacknowledged = new WaitTracker()

  /** Records a sent message. It must be called for every message, in order. */
  add(leaf: string, at: Milliseconds, role: MessageCheckpointRole): void {
    this.#leaves.push(leaf)
    this.#chain = extendChain(this.#chain, leaf)
    if (role === 'carries') return
    this.#unsigned.add(this.#last, at)
    this.#unacknowledged.add(this.#last, at)
  }

  /** Forgets the messages up to `to`, which the peer acknowledged. Does nothing if no sent checkpoint covers them. */
  acknowledge(to: number): void {
    if (to < this.#first || to > this.#signedTo) return
    this.#leaves.splice(0, to - this.#first + 1)
    this.#first = to + 1
    this.#unacknowledged.end(to)
  }

  /** Whether the next message should carry a checkpoint. */
  isDue(at: Milliseconds): boolean {
    if (this.#last - this.#signedTo >= CHECKPOINT_INTERVAL_MESSAGES) return true
    return this.#unsigned.since(at) >= CHECKPOINT_PERIOD
  }

  /** Whether a sent message has waited at least `FLUSH_DELAY` for the peer's acknowledgment. */
  isUnacknowledged(at: Milliseconds): boolean {
    return this.#unacknowledged.since(at) >= FLUSH_DELAY
  }

  /** Whether the peer has stopped acknowledging checkpoints, so that the session must be replaced. */
  get isBacklogFull(): boolean {
    return this.#leaves.length >= MAX_UNCOVERED
  }

  /** The range and digests of the messages that the next checkpoint covers, or undefined if there are none. */
  next(): { first: number; last: number; leaves: Uint8Array } | undefined {
    const covered = this.#leaves.slice(0, MAX_MESSAGES_PER_CHECKPOINT)
    if (covered.length === 0) return undefined
    return { first: this.#first, last: this.#first + covered.length - 1, leaves: joinMessageDigests(covered) }
  }

  /** Records that a checkpoint covering the messages up to the sequence number `to` was sent. */
  signed(to: number): void {
    this.#signedTo = Math.max(this.#signedTo, to)
    this.#unsigned.end(to)
  }

  transcript(): Transcript {
    return { hash: toHex(joinMessageDigests([this.#chain])), messages: this.#last, signed: this.#signedTo }
  }

  get #last(): number {
    return this.#first + this.#leaves.length - 1
  }
}

/** Digests of the received messages, kept until a checkpoint of the peer covers them. */
export class ReceivedMessageDigests {
  /** The digests of received messages that no checkpoint covers yet, by sequence number. */
  readonly #uncovered = new Map<number, string>()
  /** The digests of messages that a checkpoint covered before they arrived, by sequence number. */
  readonly #coveredInAdvance = new Map<number, string>()
  readonly #waiting = new WaitTracker()
  #coveredTo = 0
  /** The hash chain of the messages up to `#coveredTo`. */
  #chain = ''

  transcript(): Transcript {
    const rest = [...this.#uncovered].sort(([a], [b]) => a - b)
    const chain = rest.reduce((before, [, leaf]) => extendChain(before, leaf), this.#chain)
    const signed = this.#coveredTo
    return { hash: toHex(joinMessageDigests([chain])), messages: signed + rest.length, signed }
  }

  get coveredTo(): number {
    return this.#coveredTo
  }

  /** @throws AskeeError `session/unsigned`, `session/checkpoint-mismatch` */
  add(seq: number, leaf: string, at: Milliseconds, role: MessageCheckpointRole): void {
    if (seq <= this.#coveredTo) {
      const expected = this.#coveredInAdvance.get(seq)
      this.#coveredInAdvance.delete(seq)
      if (expected !== leaf) throw mismatch(seq)
      return
    }
    if (this.#uncovered.size >= MAX_UNCOVERED) {
      throw new AskeeError('session/unsigned', `${MAX_UNCOVERED} messages came without a checkpoint`)
    }
    this.#uncovered.set(seq, leaf)
    if (role === 'waits') this.#waiting.add(seq, at)
  }

  /** Whether the peer's checkpoint must be requested. */
  isDue(at: Milliseconds): boolean {
    return this.#waiting.since(at) >= FLUSH_DELAY
  }

  /** Whether the peer's checkpoint is so late that the session must end. */
  isOverdue(at: Milliseconds): boolean {
    return this.#waiting.since(at) > MAX_WAIT
  }

  /**
   * Applies a verified checkpoint of the peer. One that covers nothing new is ignored.
   * @throws AskeeError `session/checkpoint-gap`, `session/checkpoint-mismatch`, `session/checkpoint-ahead`
   */
  cover({ first, last }: SessionCheckpoint, { leaves }: CheckpointWithDigests, oldestWanted: number): void {
    if (last <= this.#coveredTo) return
    if (first > this.#coveredTo + 1) {
      throw new AskeeError(
        'session/checkpoint-gap',
        `expected messages from ${this.#coveredTo + 1} on, received those from ${first} on`,
      )
    }
    for (let seq = this.#coveredTo + 1; seq <= last; seq++) {
      const leaf = messageDigestAt(leaves, seq - first)
      const own = this.#uncovered.get(seq)
      if (own === undefined) this.#coveredInAdvance.set(seq, leaf)
      else if (own !== leaf) throw mismatch(seq)
      this.#uncovered.delete(seq)
      this.#chain = extendChain(this.#chain, leaf)
      this.#coveredTo = seq
    }
    this.#waiting.end(last)
    for (const seq of this.#coveredInAdvance.keys())
      if (seq < oldestWanted) this.#coveredInAdvance.delete(seq)
    if (this.#coveredInAdvance.size > MAX_COVERED_IN_ADVANCE) {
      throw new AskeeError(
        'session/checkpoint-ahead',
        `more than ${MAX_COVERED_IN_ADVANCE} messages that it covers did not come`,
      )
    }
  }
}

function mismatch(seq: number): AskeeError {
  return new AskeeError('session/checkpoint-mismatch', `message ${seq} does not match its checkpoint`)
}
