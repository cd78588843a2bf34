import { BoundedMap, type Clock } from '@askee/core'
import type { Multiaddr } from '@multiformats/multiaddr'
import { MAX_REDIAL_BACKOFF_MS } from './defaults.ts'
import { type BootstrapPeerStatus, type DialFailure, explainDialFailure } from './dial-failures.ts'
import { getTargetPeerId } from './reach/addresses.ts'
import { mayBePrivate } from './special-addresses.ts'

/** Maximum number of explicitly dialled peers whose state is reported. Bootstrap peers do not count. */
const MAX_DIALLED = 32
/** A failed dial is no longer reported once this time has passed without another attempt. */
const EXPIRY_MS = 2 * MAX_REDIAL_BACKOFF_MS

interface Attempt {
  readonly address: Multiaddr
  /** The peer id that the address contains, or the id of the peer that answered at that address. */
  readonly peer: string | undefined
  readonly failure?: DialFailure
  readonly at: number
}

/** Records the latest attempt to reach each bootstrap or explicitly dialled peer, to explain failures to the user. */
export class BootstrapPeerTracker {
  readonly #clock: Clock
  /** The latest dial attempt for each bootstrap address. */
  #bootstrap = new Map<string, Attempt>()
  /** The latest attempt for each explicitly dialled peer. The key is the peer id, because one peer can have several addresses. */
  readonly #dialled = new BoundedMap<string, Attempt>(MAX_DIALLED)

  constructor(bootstrap: readonly Multiaddr[], clock: Clock) {
    this.#clock = clock
    this.setBootstrap(bootstrap)
  }

  setBootstrap(bootstrap: readonly Multiaddr[]): void {
    this.#bootstrap = new Map(
      bootstrap.map((address) => [
        `${address}`,
        this.#bootstrap.get(`${address}`) ?? { address, peer: getTargetPeerId(address), at: 0 },
      ]),
    )
  }

  succeeded(address: Multiaddr, peer: string): void {
    this.#record({ address, peer, at: this.#clock.monotonic() })
  }

  failed(address: Multiaddr, error: unknown): void {
    const failure = explainDialFailure(error)
    this.#record({ address, peer: getTargetPeerId(address), failure, at: this.#clock.monotonic() })
  }

  forget(peer: string): void {
    this.#dialled.delete(peer)
  }

  list(connected: ReadonlySet<string>): BootstrapPeerStatus[] {
    const isConnected = ({ peer }: Attempt): boolean => peer !== undefined && connected.has(peer)
    const dialled = [...this.#dialled.values()].filter((one) => isConnected(one) || this.#isRecent(one))
    return [...this.#bootstrap.values(), ...dialled].map((attempt) => {
      const address = attempt.address.toString()
      if (isConnected(attempt)) return { address, state: 'connected' }
      const { failure } = attempt
      return failure === undefined
        ? { address, state: 'connecting' }
        : { address, state: 'failed', ...failure }
    })
  }

  #record(attempt: Attempt): void {
    const { address, peer, failure } = attempt
    if (this.#bootstrap.has(`${address}`)) {
      this.#bootstrap.set(`${address}`, attempt)
      return
    }
    if (peer === undefined || this.#bootstrap.values().some((named) => named.peer === peer)) return
    const previous = this.#dialled.get(peer)
    // An invitation lists its best address first, and ends with those that work only in its own network.
    const isLessUseful =
      failure !== undefined &&
      previous?.failure !== undefined &&
      this.#isRecent(previous) &&
      !previous.address.equals(address) &&
      (mayBePrivate(address) || !mayBePrivate(previous.address))
    if (isLessUseful) return
    this.#dialled.set(peer, attempt)
  }

  #isRecent({ at }: Attempt): boolean {
    return this.#clock.monotonic() - at < EXPIRY_MS
  }
}
