import { BoundedMap, type NodeId } from '@askee/core'

/**
 * Which of two size-limited lists holds a revoked identity. `known` is for nodes that the user has a relationship with or has
 * revoked. `strangers` is for all others. The lists are separate because anyone can create and revoke identities in bulk.
 */
export type RevokedIdentityCategory = 'known' | 'strangers'

/** Maximum number of revoked identities of known nodes, in memory and on disk. That many fit in a key backup. */
export const MAX_REVOKED_KNOWN_NODES = 1000
/** How many of the local user's latest identity revocations are protected from eviction. A user has only a few machines. */
export const MAX_LOCAL_REVOCATIONS = 32

export interface RevokedIdentities {
  has(node: NodeId): boolean
  tierOf(node: NodeId): RevokedIdentityCategory | undefined
  /** The revoked identities of known nodes or of unknown peers, oldest first. */
  list(tier: RevokedIdentityCategory): readonly NodeId[]
}

export interface RevokedIdentitySet extends RevokedIdentities {
  /**
   * Adds a revoked identity.
   * @param as the list to add the identity to, or `told` if the local user revoked it. A `told` identity is protected from
   *   eviction until the user has revoked `MAX_LOCAL_REVOCATIONS` others
   * @returns whether the identity was new
   */
  add(node: NodeId, as: RevokedIdentityCategory | 'told'): boolean
}

/**
 * Creates a set of revoked identities with separate limits for known nodes and unknown peers, so that unknown peers can never
 * displace known nodes. The oldest entry is evicted first.
 */
export function createRevokedIdentitySet(
  limits: Readonly<Record<RevokedIdentityCategory, number>>,
): RevokedIdentitySet {
  const tiers = { known: new Set<NodeId>(), strangers: new Set<NodeId>() }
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
        const oldest = tiers[tier].values().find((one) => !local.has(one))
        if (oldest !== undefined) tiers[tier].delete(oldest)
      }
      return isNew
    },
  }
}
