import type { FragmentShortage } from '@askee/client'
import type { NodeId } from '@askee/core'

export interface PlacementFacts {
  readonly holders: readonly NodeId[]
  readonly wanted: number
  /** Why the fragment is not published at all, if so. */
  readonly obstacle: FragmentShortage['reason'] | undefined
  readonly hasPeers: boolean
  /** The nodes that the last attempt considered as holders. Undefined while the search goes on. */
  readonly asked: readonly NodeId[] | undefined
}

/** Why a fragment has fewer holders than it should, or null if it has enough. */
export function explainShortage({
  holders,
  wanted,
  obstacle,
  hasPeers,
  asked,
}: PlacementFacts): FragmentShortage | null {
  if (obstacle === undefined && holders.length >= wanted) return null
  const found = new Set([...holders, ...(asked ?? [])]).size
  if (obstacle !== undefined) return { reason: obstacle, found }
  if (!hasPeers) return { reason: 'no-peers', found }
  if (asked === undefined) return { reason: 'searching', found }
  return { reason: found > holders.length ? 'declined' : 'few-computers', found }
}
