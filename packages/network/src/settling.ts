import type { Libp2p } from '@libp2p/interface'
import { CROWDED_SPARE_PEERS, MIN_SETTLING_TIME_MS, SIZE_UNKNOWN_TIME_MS } from './defaults.ts'
import type { MeshParts } from './parts.ts'

export interface SettlingPeriodComponents extends MeshParts<'clock' | 'random'> {
  readonly libp2p: Pick<Libp2p, 'addEventListener'>
  /** Returns how many peers a lookup might dial directly. */
  readonly countDialable: () => number
}

/**
 * The first minutes of a node in a network that is too large to stay connected to. A DHT lookup there opens up to dozens of
 * connections. If a crowd joins, such lookups would delay everybody's first task, and their results would soon be outdated.
 */
export class SettlingPeriod {
  readonly #components: SettlingPeriodComponents
  /** Random, so that the lookups of a crowd are spread. */
  readonly #duration: number
  #connectedAt = Number.POSITIVE_INFINITY
  #hasAskedForPeers = false

  constructor(components: SettlingPeriodComponents) {
    const { libp2p, clock, random } = components
    this.#components = components
    this.#duration = MIN_SETTLING_TIME_MS + random.below(2 * MIN_SETTLING_TIME_MS)
    libp2p.addEventListener('peer:connect', () => (this.#connectedAt = clock.monotonic()), { once: true })
  }

  /** Records that a peer has listed other peers, which shows the size of the network. */
  askedForPeers(): void {
    this.#hasAskedForPeers = true
  }

  get isRunning(): boolean {
    const { clock, countDialable } = this.#components
    const age = clock.monotonic() - this.#connectedAt
    if (countDialable() > CROWDED_SPARE_PEERS) return age < this.#duration
    return !this.#hasAskedForPeers && age < SIZE_UNKNOWN_TIME_MS
  }
}
