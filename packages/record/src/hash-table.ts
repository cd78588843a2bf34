import { hash } from 'node:crypto'
import { systemRandom } from '@askee/core'

/** A slot has 128 bits of the key's SHA-256, and the value. */
const SLOT_WORDS = 5
const KEY_WORDS = 4

/**
 * Maps texts to positive 32-bit numbers, in 20 bytes each outside the JavaScript heap. A `Map` of a large record's paths would
 * take hundreds of megabytes.
 */
export class HashTable {
  #slots = new Uint32Array(64 * SLOT_WORDS)
  #size = 0

  /** Returns 0 for an unknown key. */
  get(key: string): number {
    return this.#slots[this.#find(wordsOf(key)) + KEY_WORDS] as number
  }

  /** Adds to a key's value, and returns the value from before. */
  add(key: string, amount = 1): number {
    const words = wordsOf(key)
    const at = this.#find(words)
    const before = this.#slots[at + KEY_WORDS] as number
    this.#slots.set([...words, before + amount], at)
    if (before === 0 && ++this.#size * SLOT_WORDS > 0.8 * this.#slots.length) this.#grow()
    return before
  }

  /** The position of the key's slot, or of the free slot that it would get. */
  #find(words: ArrayLike<number>): number {
    const slots = this.#slots
    for (
      let at = ((words[0] as number) * SLOT_WORDS) % slots.length;
      ;
      at = (at + SLOT_WORDS) % slots.length
    ) {
      let equal = 0
      while (equal < KEY_WORDS && slots[at + equal] === words[equal]) equal++
      if (equal === KEY_WORDS || slots[at + KEY_WORDS] === 0) return at
    }
  }

  #grow(): void {
    const old = this.#slots
    this.#slots = new Uint32Array(2 * old.length)
    for (let at = 0; at < old.length; at += SLOT_WORDS) {
      if (old[at + KEY_WORDS] === 0) continue
      const slot = old.subarray(at, at + SLOT_WORDS)
      this.#slots.set(slot, this.#find(slot))
    }
  }
}

/** Keeps a record's author from choosing keys that crowd into one part of the table. */
const SALT = Buffer.from(systemRandom.bytes(8)).toString('hex')

function wordsOf(key: string): number[] {
  const digest = hash('sha256', SALT + key, 'hex')
  return [0, 8, 16, 24].map((at) => Number.parseInt(digest.slice(at, at + 8), 16))
}
