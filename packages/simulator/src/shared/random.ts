import type { Milliseconds, Random } from '@askee/core'
import { seededRandom } from '@askee/core/testing'

const WORDS = 2 ** 32

/** The seeded source of all randomness in a run. Changing the order of draws changes the run's outcome. */
export class SeededRandom implements Random {
  readonly below: Random['below']
  readonly bytes: Random['bytes']

  constructor(seed: number) {
    const { below, bytes } = seededRandom(seed)
    this.below = below
    this.bytes = bytes
  }

  /** A uniform number in [0, 1). */
  unit(): number {
    return this.below(WORDS) / WORDS
  }

  happens(probability: number): boolean {
    return this.below(WORDS) < probability * WORDS
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)] as T
  }

  /** Each of the choices with a probability of one half. */
  subset<T>(choices: readonly T[]): T[] {
    return choices.filter(() => this.happens(0.5))
  }

  /** An exponentially distributed waiting time with this mean. */
  wait(mean: Milliseconds): Milliseconds {
    return -mean * Math.log(1 - this.unit())
  }

  /** A log-normally distributed duration, which models computer use and task run times. */
  logNormal(median: Milliseconds, spread: number): Milliseconds {
    const normal = Math.sqrt(-2 * Math.log(1 - this.unit())) * Math.cos(2 * Math.PI * this.unit())
    return median * Math.exp(spread * normal)
  }

  /** 128 random bits in hexadecimal. */
  hex(): string {
    let text = ''
    for (let i = 0; i < 4; i++) text += this.below(WORDS).toString(16).padStart(8, '0')
    return text
  }
}
