import { BoundedMap, type NodeId } from '@askee/core'

/**
 * `known` holds nodes that the user has a relationship with, and locally issued revocations. `strangers` holds the
 * rest, which anyone can create in bulk.
 */
export type RevocationTier = 'known' | 'strangers'

/** Limit for the `known` tier, in memory and on disk. It fits in a key backup. */
export const MAX_KNOWN_REVOKED = 1000
/** Number of locally issued revocations that are protected from eviction. A user has only a few machines. */
export const MAX_LOCAL_REVOCATIONS = 32

/** The revoked identities that this node remembers. */
export interface RevokedIdentities {
  has(node: NodeId): boolean
  tierOf(node: NodeId): RevocationTier | undefined
  /** The identities in a tier, oldest first. */
  list(tier: RevocationTier): readonly NodeId[]
}

export interface RevokedIdentitySet extends RevokedIdentities {
  /**
   * Adds a revoked identity.
   * @param as its tier, or `told` for a locally issued revocation, which only later local ones can displace
   * @returns whether it was new
   */
  add(node: NodeId, as: RevocationTier | 'told'): boolean
}

/**
 * Creates a set in which each tier has its own limit, so unknown peers can evict only each other. The oldest is
 * evicted first.
 */
export function createRevokedIdentitySet(
  limits: Readonly<Record<RevocationTier, number>>,
): RevokedIdentitySet {
  const tiers: Readonly<Record<RevocationTier, Set<NodeId>>> = { known: new Set(), strangers: new Set() }
  const local = new BoundedMap<NodeId, true>(MAX_LOCAL_REVOCATIONS)
  const has = (node: NodeId): boolean => tiers.known.has(node) || tiers.strangers.has(node)

  return {
    has,
    tierOf(node) {
      if (tiers.known.has(node)) return 'known'
      return tiers.strangers.has(node) ? 'strangers' : undefined
    },
    list: (tier) => [...tiers[tier]],
    add(node, as) {
      const isNew = !has(node)
      const tier = as === 'told' ? 'known' : as
      // An identity can be promoted to `known`, but is never demoted.
      if (!isNew && tier === 'strangers') return false
      tiers.strangers.delete(node)
      tiers[tier].add(node)
      if (as === 'told') local.set(node, true)
      if (tiers[tier].size > limits[tier]) {
        for (const oldest of tiers[tier]) {
          if (local.has(oldest)) continue
          tiers[tier].delete(oldest)
          break
        }
      }
      return isNew
    },
  }
}
