import { getOrInsert, type Milliseconds, type Timestamp } from '@askee/core'
import type { CampaignShare, RequesterShare, Share, WorkerLease, WorkerState } from '../leases/state.ts'
import { MAX_SHARE_LAG, QUANTUM, SHARE_RETENTION } from '../timing.ts'

type Owner = Pick<WorkerLease, 'requester' | 'campaign'>

/** Returns the shares of a lease's requester and campaign. A new share starts level with the one that has used least. */
export function sharesOf(state: WorkerState, owner: Owner): [RequesterShare, CampaignShare] {
  const create = (siblings: Map<string, Share>): Share => ({
    used: siblings.size === 0 ? 0 : Math.min(...siblings.values().map(({ used }) => used)),
    activeAt: state.chargedAt,
  })
  const requester = getOrInsert(state.shares, owner.requester, () => ({
    ...create(state.shares),
    campaigns: new Map(),
  }))
  const { campaigns } = requester
  return [requester, getOrInsert(campaigns, owner.campaign, () => ({ ...create(campaigns), priority: 0 }))]
}

/**
 * Returns how much more slot time `one` has had than `other`. It compares their requesters or, for the same requester, their
 * campaigns. A lower priority is infinitely far ahead. Each of the slots' `occupants` counts as a quantum, which splits the slots evenly.
 */
export function leadOver(
  state: WorkerState,
  occupants: readonly Owner[],
  one: Owner,
  other: Owner,
): Milliseconds {
  if (one.campaign === other.campaign) return 0
  const [a, b] = [sharesOf(state, one), sharesOf(state, other)]
  const level = one.requester === other.requester ? 'campaign' : 'requester'
  if (level === 'campaign' && a[1].priority !== b[1].priority)
    return (b[1].priority - a[1].priority) * Number.POSITIVE_INFINITY
  let lead = level === 'campaign' ? a[1].used - b[1].used : a[0].used - b[0].used
  for (const lease of occupants) {
    if (lease[level] === one[level]) lead += QUANTUM
    else if (lease[level] === other[level]) lead -= QUANTUM
  }
  return lead
}

/** Forgets idle shares, and limits how far the others lag behind. */
export function pruneShares(state: WorkerState, now: Timestamp): void {
  for (const lease of state.live.values()) for (const share of sharesOf(state, lease)) share.activeAt = now
  const prune = (shares: Map<string, Share>): void => {
    const most = Math.max(...shares.values().map(({ used }) => used))
    for (const [key, share] of shares) {
      share.used = Math.max(share.used, most - MAX_SHARE_LAG)
      if (now - share.activeAt > SHARE_RETENTION) shares.delete(key)
    }
  }
  prune(state.shares)
  for (const { campaigns } of state.shares.values()) prune(campaigns)
}
