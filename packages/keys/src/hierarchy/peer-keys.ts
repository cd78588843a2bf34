import {
  AskeeError,
  bytesEqual,
  type Clock,
  getOrInsert,
  ListenerSet,
  type NodeId,
  type Timestamp,
} from '@askee/core'
import { verifyIdentityRevocation } from '../owner-root/documents.ts'
import {
  createRevokedIdentitySet,
  MAX_REVOKED_KNOWN_NODES,
  type RevokedIdentities,
  type RevokedIdentityCategory,
} from '../owner-root/revoked-identity-set.ts'
import { type KeyBundle, type KeyRevocation, verifyKeyBundle, verifyKeyRevocation } from './documents.ts'
import type { KeyUse, RotatingKeyUse } from './uses.ts'

export type PeerKeyErrorCode =
  | 'keys/bundle-forged'
  | 'keys/bundle-stale'
  | 'keys/bundle-conflict'
  | 'keys/bundle-expired'
  | 'keys/revocation-forged'
  | 'keys/revoked'
  | 'keys/identity-revoked'
  | 'keys/no-peer-key'

/** The cache of other nodes' verified public keys and revocations. */
export interface PeerKeyCache {
  /**
   * Verifies and stores a signed key bundle.
   * @param from the required signer, if any
   * @returns whether it was new
   * @throws AskeeError with a PeerKeyErrorCode, `codec/*` or `signature/*`
   */
  acceptBundle(bytes: Uint8Array, from?: NodeId): boolean
  /** Verifies and applies a signed key revocation. Returns whether it was new. */
  acceptRevocation(bytes: Uint8Array, from?: NodeId): boolean
  /**
   * Verifies and applies an identity revocation that the revoked node's owner root signed. Any peer may deliver the revocation.
   * @param source `person` if the local user issued the revocation; revocations from peers then cannot evict it
   * @returns whether the revocation was new
   * @throws AskeeError `keys/not-adopted`, `keys/revocation-forged`, `codec/*`, `signature/*`
   */
  acceptVoid(bytes: Uint8Array, source?: 'mesh' | 'person'): boolean
  /**
   * Marks identities as revoked again after a restart. This node verified their revocations before the restart.
   * @param as the list (`known` or `strangers`) in which the identities were stored, or `told` if the local user revoked them. If
   *   omitted, the list depends on whether each node is known now
   */
  recallVoid(nodes: Iterable<NodeId>, as?: RevokedIdentityCategory | 'told'): void
  readonly revokedIdentities: RevokedIdentities
  /**
   * Returns a node's currently valid public key for the given purpose.
   * @throws AskeeError `keys/no-peer-key`, `keys/revoked`, `keys/identity-revoked`
   */
  current(node: NodeId, use: RotatingKeyUse): KeyBundle
  /** @throws AskeeError `keys/identity-revoked` if the node's identity is revoked */
  assertIdentity(node: NodeId): void
  /**
   * Registers a listener that is called when another node's keys are revoked up to the sequence number `sequence`. If `use` is
   * `signing`, that node's identity was revoked. Returns a function that unsubscribes.
   */
  onVoid(listener: (node: NodeId, use: KeyUse, sequence: number) => void): () => void
}

/** Maximum number of nodes whose keys are cached. The least recently updated is evicted. */
const MAX_NODES = 20_000
/** Maximum cached keys per node and purpose: the active key, its successor, and two that arrive out of order. */
const MAX_BUNDLES = 4
/** Tolerated clock skew, the same as for envelopes. */
export const CLOCK_SKEW = 5 * 60_000

interface Chain {
  bundles: KeyBundle[]
  /** Keys up to this sequence number are revoked. */
  revokedTo: number
  /** When the last revoked key would have expired, after which the revocation can be forgotten. */
  revokedUntil: number
}

type Peer = Map<RotatingKeyUse, Chain>

/**
 * Creates the cache of peers' public keys.
 * @param maxNodes the limit on cached nodes, and also on revoked identities of unknown peers
 * @param isKnown whether the user has a relationship with a node or owner root. Revocations that concern unknown peers never
 *   evict those that concern a known node or root
 */
export function createPeerKeyCache(
  clock: Clock,
  maxNodes: number = MAX_NODES,
  isKnown: (id: NodeId) => boolean = () => false,
): PeerKeyCache {
  const peers = new Map<NodeId, Peer>()
  const revokedIdentities = createRevokedIdentitySet({ known: MAX_REVOKED_KNOWN_NODES, strangers: maxNodes })
  const listeners = new ListenerSet<[node: NodeId, use: KeyUse, sequence: number]>()

  const assertIdentity = (node: NodeId): void => {
    if (!revokedIdentities.has(node)) return
    throw new AskeeError(
      'keys/identity-revoked',
      `${node} or its owner declared its identity void; nothing it signs counts`,
    )
  }
  const chainOf = (node: NodeId, use: RotatingKeyUse): Chain => {
    const peer: Peer = peers.get(node) ?? new Map()
    peers.delete(node)
    peers.set(node, peer)
    if (peers.size > maxNodes) peers.delete(oldest(peers, clock.now()))
    return getOrInsert(peer, use, () => ({ bundles: [], revokedTo: 0, revokedUntil: 0 }))
  }

  const markRevoked = (node: NodeId, as: RevokedIdentityCategory | 'told'): boolean => {
    peers.delete(node)
    return revokedIdentities.add(node, as)
  }
  const tierOf = (node: NodeId, root?: NodeId): RevokedIdentityCategory =>
    isKnown(node) || (root !== undefined && isKnown(root)) ? 'known' : 'strangers'

  const applyRevocation = (node: NodeId, revocation: KeyRevocation): boolean => {
    if (revocation.use === 'signing') return markRevoked(node, tierOf(node))
    const chain = chainOf(node, revocation.use)
    if (revocation.sequence <= chain.revokedTo) return false
    chain.revokedTo = revocation.sequence
    chain.revokedUntil = Math.max(chain.revokedUntil, revocation.until)
    chain.bundles = chain.bundles.filter(({ sequence }) => sequence > revocation.sequence)
    return true
  }
  const assertNotAhead = (at: Timestamp): void => {
    if (at <= clock.now() + CLOCK_SKEW) return
    throw new AskeeError(
      'keys/revocation-forged',
      `it is dated ${new Date(at).toISOString()}, in the future; if that is not so, set this computer's clock`,
    )
  }

  return {
    assertIdentity,
    acceptBundle(bytes, from) {
      const { node, bundle } = verifyKeyBundle(bytes, from)
      assertIdentity(node)
      const now = clock.now()
      if (bundle.expires <= now) {
        throw new AskeeError('keys/bundle-expired', `the key ${bundle.kid} of ${node} expired`)
      }
      return addBundle(chainOf(node, bundle.use), bundle, node, now)
    },
    acceptRevocation(bytes, from) {
      const { node, revocation } = verifyKeyRevocation(bytes, from)
      assertNotAhead(revocation.revokedAt)
      const isNew = applyRevocation(node, revocation)
      if (isNew) listeners.emit(node, revocation.use, revocation.sequence)
      return isNew
    },
    acceptVoid(bytes, source = 'mesh') {
      const { node, root, at } = verifyIdentityRevocation(bytes)
      assertNotAhead(at)
      const isNew = markRevoked(node, source === 'person' ? 'told' : tierOf(node, root))
      if (isNew) listeners.emit(node, 'signing', 0)
      return isNew
    },
    recallVoid(nodes, as) {
      for (const node of nodes) markRevoked(node, as ?? tierOf(node))
    },
    revokedIdentities,
    onVoid: listeners.add,
    current(node, use) {
      assertIdentity(node)
      const now = clock.now()
      const chain = peers.get(node)?.get(use)
      // If this clock is behind, a new node's first key lies in the future. Its owner already accepts it, so allow for skew.
      const usable =
        chain?.bundles.findLast((bundle) => isKeyValidAt(bundle, now)) ??
        chain?.bundles.find((bundle) => isKeyValidAt(bundle, now + CLOCK_SKEW))
      if (usable !== undefined) return usable
      if (chain !== undefined && chain.revokedTo > 0 && chain.bundles.length === 0) {
        throw new AskeeError('keys/revoked', `${node} revoked its key for ${use}; ask it for the new one`)
      }
      throw new AskeeError('keys/no-peer-key', `no key of ${node} for ${use} is known; ask it for one`)
    },
  }
}

function addBundle(chain: Chain, bundle: KeyBundle, node: NodeId, now: number): boolean {
  if (bundle.sequence <= chain.revokedTo) {
    throw new AskeeError('keys/revoked', `${node} revoked the key ${bundle.kid}`)
  }
  const same = chain.bundles.find(({ sequence }) => sequence === bundle.sequence)
  if (same !== undefined) {
    const isKnown =
      same.kid === bundle.kid &&
      bytesEqual(same.publicKey, bundle.publicKey) &&
      same.notBefore === bundle.notBefore &&
      same.expires === bundle.expires
    if (isKnown) return false
    throw new AskeeError(
      'keys/bundle-conflict',
      `${node} signed two keys for ${bundle.use} with the sequence ${bundle.sequence}`,
    )
  }
  // An older key is useful only while all newer ones are not yet valid.
  if (chain.bundles.some((cached) => cached.sequence > bundle.sequence && cached.notBefore <= now)) {
    throw new AskeeError('keys/bundle-stale', `${node} has a newer key for ${bundle.use} than ${bundle.kid}`)
  }
  chain.bundles = [...chain.bundles, bundle].sort((a, b) => a.sequence - b.sequence).slice(-MAX_BUNDLES)
  return true
}

function isKeyValidAt({ notBefore, expires }: KeyBundle, now: Timestamp): boolean {
  return notBefore <= now && now < expires
}

/** Picks the least recently updated node for eviction, preferring nodes that have no unexpired key revocation. */
function oldest(peers: Map<NodeId, Peer>, now: number): NodeId {
  for (const [node, peer] of peers) {
    if (peer.values().every((chain) => chain.revokedUntil <= now)) return node
  }
  return peers.keys().next().value as NodeId
}
