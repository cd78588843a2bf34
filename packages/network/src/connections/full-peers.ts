import { BoundedMap, type NodeId } from '@askee/core'
import { FULL_PEER_BACKOFF_PERIODS, MAX_REDIAL_BACKOFF_MS, MAX_STORED_PEERS } from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import { ConnectError } from '../transports/connect-error.ts'

/** The peers that turned this node away because they are full. Each is left alone for a time that doubles on each refusal. */
export class FullPeers {
  readonly #parts: MeshParts<'clock' | 'random'>
  readonly #initialBackoff: number
  readonly #backoffs = new BoundedMap<string, { wait: number; until: number }>(MAX_STORED_PEERS)

  /** @param period the interval at which lost peers are redialled */
  constructor(parts: MeshParts<'clock' | 'random'>, period: number) {
    this.#parts = parts
    this.#initialBackoff = FULL_PEER_BACKOFF_PERIODS * period
  }

  add(peer: NodeId): void {
    const { clock, random } = this.#parts
    const now = clock.monotonic()
    const last = this.#backoffs.get(peer)
    const isRepeated = last !== undefined && now < last.until + MAX_REDIAL_BACKOFF_MS
    const wait = isRepeated ? Math.min(2 * last.wait, MAX_REDIAL_BACKOFF_MS) : this.#initialBackoff
    this.#backoffs.set(peer, { wait, until: now + wait - random.below(Math.ceil(wait / 2)) })
  }

  /** @throws ConnectError `full` if the peer must not be dialled yet */
  assertDialable(peer: string): void {
    const backoff = this.#backoffs.get(peer)
    if (backoff !== undefined && this.#parts.clock.monotonic() < backoff.until)
      throw new ConnectError('full', 'the agent there is full')
  }
}
