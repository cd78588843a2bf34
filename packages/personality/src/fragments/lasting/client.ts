import {
  BoundedMap,
  type Clock,
  errorCode,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type ProtocolName,
  sha256,
  systemTimers,
  type Timers,
  toHex,
} from '@askee/core'
import { HOUR, SECOND } from '@askee/core/units'
import {
  LASTING_FRAGMENT_COPIES,
  type LastingFragment,
  lastingDhtKey,
  MAX_LASTING_FRAGMENT_BYTES,
  verifyLastingFragment,
} from './document.ts'
import { FETCH_PROTOCOL, STORE_LIMITS, STORE_PROTOCOL } from './protocol.ts'

/** How many of the closest nodes, and how many connected ones, are tried. */
const CANDIDATES = 20
const TIMEOUT: Milliseconds = 10_000
/** The time after which a holder's rate limit admits the next request. */
const RETRY_DELAY: Milliseconds = SECOND / STORE_LIMITS.ratePerSecond
/** How long to skip a peer without the protocols, because it penalizes each such request. */
const UNSUPPORTED_BACKOFF: Milliseconds = HOUR
const MAX_UNSUPPORTED = 1000

export interface LastingFragmentMesh
  extends Pick<Mesh, 'self' | 'request' | 'peers' | 'closestPeers' | 'closestKnown'> {
  /** Quarantined nodes, which are not chosen as holders. */
  readonly excluded?: { has(node: NodeId): boolean } | undefined
}

interface Placement {
  readonly holders: NodeId[]
  /** The versions that nodes returned instead of storing the fragment. */
  readonly newer: LastingFragment[]
}

/** Stores lasting fragments at other nodes, and fetches them. Nodes that fail are skipped. */
export class LastingFragmentClient {
  readonly #mesh: LastingFragmentMesh
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #unsupported = new BoundedMap<NodeId, Milliseconds>(MAX_UNSUPPORTED)

  constructor(mesh: LastingFragmentMesh, clock: Clock, timers: Timers = systemTimers) {
    this.#mesh = mesh
    this.#clock = clock
    this.#timers = timers
  }

  /** The closest nodes in the routing table, and then connected ones, because the table lacks nodes behind a relay. */
  listCandidates(owner: NodeId): NodeId[] {
    const key = lastingDhtKey(owner)
    const connected = this.#mesh.peers().map((node) => ({ node, rank: toHex(sha256(key, node)) }))
    const first = connected.sort((a, b) => (a.rank < b.rank ? -1 : 1)).slice(0, CANDIDATES)
    return [...this.#mesh.closestKnown(key, CANDIDATES), ...first.map(({ node }) => node)]
  }

  /** Like `listCandidates`, with a lookup in the DHT. */
  async lookUpCandidates(owner: NodeId, signal: AbortSignal): Promise<NodeId[]> {
    const closest = await this.#mesh
      .closestPeers(lastingDhtKey(owner), CANDIDATES, { signal })
      .catch(() => [])
    return [...closest, ...this.listCandidates(owner)]
  }

  /** Returns each node's version, newest first. It waits for all nodes, so that a quick replay cannot hide a newer version. */
  async fetch(
    owner: NodeId,
    nodes: readonly NodeId[],
    signal: AbortSignal,
  ): Promise<(LastingFragment & { readonly holder: NodeId })[]> {
    const answers = [...new Set(nodes)].map(async (holder) => {
      const found = await this.#request(holder, FETCH_PROTOCOL, lastingDhtKey(owner), signal)
      return typeof found === 'object' && found.owner === owner ? [{ ...found, holder }] : []
    })
    return (await Promise.all(answers)).flat().sort((a, b) => b.at - a.at)
  }

  /** Stores a fragment at the first `copies` candidates that accept it. */
  async place(
    fragment: LastingFragment,
    candidates: readonly NodeId[],
    signal: AbortSignal,
    copies: number = LASTING_FRAGMENT_COPIES,
  ): Promise<Placement> {
    const queue = [...new Set(candidates)].filter(
      (node) => fragment.sealed === null || !this.#mesh.excluded?.has(node),
    )
    const placement: Placement = { holders: [], newer: [] }
    const placeCopy = async (): Promise<void> => {
      const node = queue.shift()
      if (node === undefined || signal.aborted) return
      const answer = await this.#request(node, STORE_PROTOCOL, fragment.bytes, signal)
      if (answer === 'empty') placement.holders.push(node)
      else if (answer !== 'failed' && answer.owner === fragment.owner && answer.at >= fragment.at)
        placement.newer.push(answer)
      else await placeCopy()
    }
    await Promise.all(Array.from({ length: copies }, placeCopy))
    return placement
  }

  async #request(
    node: NodeId,
    protocol: ProtocolName,
    body: Uint8Array,
    signal: AbortSignal,
  ): Promise<LastingFragment | 'empty' | 'failed'> {
    const now = this.#clock.monotonic()
    if (node === this.#mesh.self || now < (this.#unsupported.get(node) ?? now)) return 'failed'
    try {
      const response = await this.#send(node, protocol, body, signal)
      return response.byteLength === 0 ? 'empty' : verifyLastingFragment(response)
    } catch (error) {
      if (errorCode(error) === 'mesh/unsupported-protocol')
        this.#unsupported.set(node, now + UNSUPPORTED_BACKOFF)
      return 'failed'
    }
  }

  /** Waits for a holder's rate limit. Otherwise a few checks in a row would make an existing backup seem to be missing. */
  async #send(
    node: NodeId,
    protocol: ProtocolName,
    body: Uint8Array,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const options = { timeout: TIMEOUT, maxResponseBytes: MAX_LASTING_FRAGMENT_BYTES, signal }
    const deadline = this.#clock.monotonic() + TIMEOUT
    for (;;) {
      try {
        return await this.#mesh.request(node, protocol, body, options)
      } catch (error) {
        if (errorCode(error) !== 'mesh/rate-limited' || this.#clock.monotonic() >= deadline) throw error
      }
      await this.#timers.sleep(RETRY_DELAY, signal)
    }
  }
}
