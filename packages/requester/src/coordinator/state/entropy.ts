import { hash } from 'node:crypto'
import type { LeaseId } from '@askee/core'

/** Derives lease ids and tie-breakers from an event's seed, so that replaying the event gives the same values. */
export class SeededIdGenerator {
  readonly #seed: string
  #count = 0

  /** @param seed hexadecimal, at least 128 bits */
  constructor(seed: string) {
    this.#seed = seed
  }

  /** Returns the next pseudorandom 128-bit lease id. */
  leaseId(): LeaseId {
    return this.#draw().slice(0, 32) as LeaseId
  }

  /** Returns the next pseudorandom integer, uniform in [0, 2^32). */
  word(): number {
    return Number.parseInt(this.#draw().slice(0, 8), 16)
  }

  #draw(): string {
    return hash('sha256', `${this.#seed}/${this.#count++}`, 'hex')
  }
}
