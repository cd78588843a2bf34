import type { Milliseconds } from '@askee/core'
import type { SeededRandom } from './random.ts'

/** Europe, North America, Asia, South America and Africa, each with its fraction of all nodes and its UTC offset in hours. */
export const REGIONS: readonly { readonly share: number; readonly zone: number }[] = [
  { share: 0.35, zone: 1 },
  { share: 0.3, zone: -6 },
  { share: 0.2, zone: 8 },
  { share: 0.1, zone: -3 },
  { share: 0.05, zone: 2 },
]

/** One-way latency between regions in milliseconds: half a typical round trip between cities, plus the last mile. */
const LATENCY: readonly (readonly Milliseconds[])[] = [
  [18, 55, 95, 105, 75],
  [55, 25, 85, 75, 120],
  [95, 85, 35, 160, 130],
  [105, 75, 160, 25, 170],
  [75, 120, 130, 170, 35],
]
/** Mean extra delay per message, which can reorder messages. */
const JITTER: Milliseconds = 12
/** Probabilities that a message is lost or duplicated. */
const LOSS_RATE = 0.003
const DUPLICATION_RATE = 0.003
/** Mean interval between network partitions, and their mean duration. */
const PARTITION_EVERY: Milliseconds = 720_000
const PARTITION: Milliseconds = 180_000

/** A period in which no message from one region reaches another. */
interface Cut {
  readonly from: number
  readonly to: number
  readonly begins: Milliseconds
  readonly ends: Milliseconds
}

/** Models latency, loss, duplication and partitions between regions. */
export class SimulatedNetwork {
  /** From this time on, every message arrives exactly once. */
  readonly #faultsEnd: Milliseconds
  readonly #cuts: Cut[] = []

  constructor(random: SeededRandom, faultsEnd: Milliseconds) {
    this.#faultsEnd = faultsEnd
    let begins = random.wait(PARTITION_EVERY)
    while (begins < faultsEnd) {
      const [from, to] = [random.below(REGIONS.length), random.below(REGIONS.length)]
      const ends = Math.min(faultsEnd, begins + random.wait(PARTITION))
      this.#cuts.push({ from, to, begins, ends })
      // Half of the partitions are symmetric, and the others one-way.
      if (random.below(2) === 0) this.#cuts.push({ from: to, to: from, begins, ends })
      begins = ends + random.wait(PARTITION_EVERY)
    }
  }

  /** The delivery delay of a message, or null if it is lost. */
  delay(from: number, to: number, now: Milliseconds, random: SeededRandom): Milliseconds | null {
    if (now < this.#faultsEnd) {
      for (const cut of this.#cuts)
        if (cut.from === from && cut.to === to && now >= cut.begins && now < cut.ends) return null
      if (random.happens(LOSS_RATE)) return null
    }
    return (LATENCY[from]?.[to] ?? 0) + random.wait(JITTER)
  }

  isDuplicated(now: Milliseconds, random: SeededRandom): boolean {
    return now < this.#faultsEnd && random.happens(DUPLICATION_RATE)
  }
}

export function pickRandomRegion(random: SeededRandom): number {
  let left = random.unit()
  for (const [region, { share }] of REGIONS.entries()) {
    left -= share
    if (left < 0) return region
  }
  return 0
}
