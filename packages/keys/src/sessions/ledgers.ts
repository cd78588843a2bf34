import { AskeeError, type Milliseconds } from '@askee/core'
import { type Checkpoint, type CoveredMessages, joinLeaves, leafAt, MAX_LEAVES } from './checkpoint.ts'

/** A checkpoint is due after this many messages in one direction. */
export const CHECKPOINT_MESSAGES = 128
/** A checkpoint is also due when a message has been unsigned for this long. */
export const CHECKPOINT_PERIOD: Milliseconds = 60_000
/** Maximum number of messages that are accepted without a checkpoint: four batches. */
const MAX_UNCOVERED = 4 * CHECKPOINT_MESSAGES
/** Maximum number of messages that a checkpoint may cover before they arrive. */
const MAX_PROMISED = MAX_LEAVES
/** The session ends if a message stays unsigned for longer. */
const MAX_WAIT: Milliseconds = 3 * CHECKPOINT_PERIOD

/** Messages within this interval share one timestamp. */
const MARK_PERIOD: Milliseconds = 1000

/**
 * Whether a message `waits` for a checkpoint or only `carries` one. The latter needs none itself, or checkpoints
 * would never stop.
 */
export type CheckpointRole = 'waits' | 'carries'

/** Tracks how long messages have waited. Timestamps are coarse, because hundreds of messages may be in flight. */
class Waiting {
  #marks: { to: number; readonly at: Milliseconds }[] = []

  add(seq: number, at: Milliseconds): void {
    const last = this.#marks.at(-1)
    if (last === undefined || at - last.at >= MARK_PERIOD) this.#marks.push({ to: seq, at })
    else last.to = Math.max(last.to, seq)
  }

  /** Marks all messages up to this sequence as no longer waiting. */
  end(to: number): void {
    this.#marks = this.#marks.filter((mark) => mark.to > to)
  }

  /** How long the oldest message has waited, to a second, or undefined if none is waiting. */
  since(at: Milliseconds): Milliseconds | undefined {
    const [oldest] = this.#marks
    return oldest === undefined ? undefined : at - oldest.at
  }
}

/** Digests of the sent messages, kept until the peer acknowledges a checkpoint that covers them. */
export class SentLedger {
  /** Leaves of the messages from `#first` on. */
  readonly #leaves: string[] = []
  #first = 1
  /** The highest sequence that a sent checkpoint covers. */
  #signedTo = 0
  readonly #unsigned = new Waiting()
  readonly #unacknowledged = new Waiting()

  /** Records a sent message. It must be called for every message, in order. */
  add(leaf: string, at: Milliseconds, weight: CheckpointRole): void {
    this.#leaves.push(leaf)
    if (weight === 'carries') return
    this.#unsigned.add(this.#last, at)
    this.#unacknowledged.add(this.#last, at)
  }

  /** Applies the peer's acknowledgment. One beyond the last sent checkpoint is ignored. */
  acknowledge(to: number): void {
    if (to < this.#first || to > this.#signedTo) return
    this.#leaves.splice(0, to - this.#first + 1)
    this.#first = to + 1
    this.#unacknowledged.end(to)
  }

  /** Whether the next message should carry a checkpoint. */
  isDue(at: Milliseconds): boolean {
    if (this.#last - this.#signedTo >= CHECKPOINT_MESSAGES) return true
    return (this.#unsigned.since(at) ?? 0) >= CHECKPOINT_PERIOD
  }

  /** Whether a message has gone unacknowledged for longer than the checkpoint interval. */
  isUnacknowledged(at: Milliseconds): boolean {
    return (this.#unacknowledged.since(at) ?? 0) >= CHECKPOINT_PERIOD
  }

  /** Whether the peer has stopped acknowledging checkpoints, so that the session must be replaced. */
  get isWorn(): boolean {
    return this.#leaves.length >= MAX_UNCOVERED
  }

  /** The range and leaves for the next checkpoint, or undefined if there is nothing to cover. */
  next(): { first: number; last: number; leaves: Uint8Array } | undefined {
    const covered = this.#leaves.slice(0, MAX_LEAVES)
    if (covered.length === 0) return undefined
    return { first: this.#first, last: this.#first + covered.length - 1, leaves: joinLeaves(covered) }
  }

  /** Records that a checkpoint up to this sequence was sent. */
  signed(to: number): void {
    this.#signedTo = Math.max(this.#signedTo, to)
    this.#unsigned.end(to)
  }

  get #last(): number {
    return this.#first + this.#leaves.length - 1
  }
}

/** Digests of the received messages, kept until a checkpoint of the peer covers them. */
export class ReceivedLedger {
  /** Leaves by sequence. */
  readonly #uncovered = new Map<number, string>()
  /** Leaves that a checkpoint covered before their messages arrived. */
  readonly #promised = new Map<number, string>()
  readonly #waiting = new Waiting()
  #coveredTo = 0

  get coveredTo(): number {
    return this.#coveredTo
  }

  /**
   * Records a received message.
   * @throws AskeeError `session/unsigned`, `session/checkpoint-mismatch`
   */
  add(seq: number, leaf: string, at: Milliseconds, weight: CheckpointRole): void {
    if (seq <= this.#coveredTo) {
      const promised = this.#promised.get(seq)
      this.#promised.delete(seq)
      if (promised !== leaf) throw mismatch(seq)
      return
    }
    if (this.#uncovered.size >= MAX_UNCOVERED) {
      throw new AskeeError('session/unsigned', `${MAX_UNCOVERED} messages came without a checkpoint`)
    }
    this.#uncovered.set(seq, leaf)
    if (weight === 'waits') this.#waiting.add(seq, at)
  }

  /** Whether the peer's checkpoint is due. */
  isDue(at: Milliseconds): boolean {
    return (this.#waiting.since(at) ?? 0) >= CHECKPOINT_PERIOD
  }

  /** Whether the peer's checkpoint is so late that the session must end. */
  isOverdue(at: Milliseconds): boolean {
    return (this.#waiting.since(at) ?? 0) > MAX_WAIT
  }

  /**
   * Applies a verified checkpoint of the peer. One that covers nothing new is ignored.
   * @throws AskeeError `session/checkpoint-gap`, `session/checkpoint-mismatch`, `session/checkpoint-ahead`
   */
  cover({ first, last }: Checkpoint, { leaves }: CoveredMessages, oldestWanted: number): void {
    if (last <= this.#coveredTo) return
    if (first > this.#coveredTo + 1) {
      throw new AskeeError(
        'session/checkpoint-gap',
        `expected messages from ${this.#coveredTo + 1} on, received those from ${first} on`,
      )
    }
    for (let seq = this.#coveredTo + 1; seq <= last; seq++) {
      const leaf = leafAt(leaves, seq - first)
      const own = this.#uncovered.get(seq)
      if (own === undefined) this.#promised.set(seq, leaf)
      else if (own !== leaf) throw mismatch(seq)
      this.#uncovered.delete(seq)
    }
    this.#coveredTo = last
    this.#waiting.end(last)
    for (const seq of this.#promised.keys()) if (seq < oldestWanted) this.#promised.delete(seq)
    if (this.#promised.size > MAX_PROMISED) {
      throw new AskeeError(
        'session/checkpoint-ahead',
        `more than ${MAX_PROMISED} messages that it covers did not come`,
      )
    }
  }
}

function mismatch(seq: number): AskeeError {
  return new AskeeError('session/checkpoint-mismatch', `message ${seq} does not match its checkpoint`)
}
