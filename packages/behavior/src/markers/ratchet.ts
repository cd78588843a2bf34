import { createCipheriv, hkdfSync } from 'node:crypto'
import { concat } from '@askee/core'
import type { EncodingContext } from '@askee/keys'
import { MARKER_SEED_BYTES } from './style.ts'

/** Messages per key. Each key derives the next and is then discarded, which gives forward secrecy. */
const MESSAGES_PER_KEY = 256
const KEY_BYTES = 32
const ZEROS = new Uint8Array(KEY_BYTES + MESSAGES_PER_KEY * MARKER_SEED_BYTES)
const NO_NONCE = new Uint8Array(16)

/**
 * The initial ratchet key for one direction of a session.
 * @param pair the partners' long-term shared secret; empty until it is exchanged
 */
export function deriveInitialRatchetKey(
  session: Uint8Array,
  pair: Uint8Array,
  role: EncodingContext['role'],
): Uint8Array {
  const label = `askee/markers/1/${role}`
  return new Uint8Array(hkdfSync('sha256', concat(session, pair), '', label, KEY_BYTES))
}

/**
 * Yields the secret bytes that select each message's markers, for one direction of a session. They come from a stream cipher
 * whose key is regularly replaced.
 */
export class MarkerKeyRatchet {
  readonly #window: number
  readonly #epochs = new Map<number, Uint8Array>()
  #next = 0
  #key: Uint8Array

  /** @param window how many messages may arrive out of order */
  constructor(key: Uint8Array, window: number) {
    this.#key = key
    this.#window = window
  }

  /** Returns the bytes for message `seq`, or undefined if it is before the reordering window. Skipping takes linear time. */
  at(seq: number): Uint8Array | undefined {
    const epoch = Math.floor(seq / MESSAGES_PER_KEY)
    while (this.#next <= epoch) this.#advance()
    const at = (seq % MESSAGES_PER_KEY) * MARKER_SEED_BYTES
    return this.#epochs.get(epoch)?.subarray(at, at + MARKER_SEED_BYTES)
  }

  #advance(): void {
    // A constant nonce is safe because each key is used once.
    const stream = createCipheriv('aes-256-ctr', this.#key, NO_NONCE).update(ZEROS)
    this.#key = Uint8Array.from(stream.subarray(0, KEY_BYTES))
    this.#epochs.set(this.#next, Uint8Array.from(stream.subarray(KEY_BYTES)))
    this.#epochs.delete(this.#next - Math.ceil(this.#window / MESSAGES_PER_KEY) - 1)
    this.#next++
  }
}
