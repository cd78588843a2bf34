/**
 * Translation for nodes without the feature `long-tasks`. They work under a campaign's manifest without its extension: with an
 * earlier deadline, a lower time limit and possibly less memory.
 */

import { VOLUNTEER_MEMORY_LIMIT_CODE, VOLUNTEER_TIME_LIMIT_CODE } from '@askee/compute-protocol/failure-codes'
import { baseManifestOf, type SignedManifest } from '@askee/compute-protocol/manifest'
import { MEMORY_GUARD_TRAP } from '@askee/compute-protocol/memory-guard'
import type { CoordinatorEvent } from '../state/events.ts'
import type { CoordinatorState } from '../state/state.ts'

type Peer = { readonly features?: readonly string[] } | undefined

/** Whether the node reads manifest extensions, reports progress and resumes from agreed checkpoints. */
export function supportsLongTasks(peer: Peer): boolean {
  return peer?.features?.includes('long-tasks') === true
}

/** The manifest under which the node works. */
export function manifestForPeer(signed: SignedManifest, peer: Peer): SignedManifest {
  return supportsLongTasks(peer) ? signed : baseManifestOf(signed)
}

/** Restates an older node's event in the campaign's terms. It needs the state, because offers change a node's features. */
export function translatePeerEvent(
  { config: { base }, nodes }: CoordinatorState,
  event: CoordinatorEvent,
): CoordinatorEvent {
  if (base === undefined) return event
  switch (event.type) {
    case 'offered':
      return supportsLongTasks(event) ? event : { ...event, deadline: base.deadline }
    case 'revealed': {
      if (!base.hasLessMemory || supportsLongTasks(nodes[event.node])) return event
      // With the memory that it declares, the module would have continued.
      const reveals = event.reveals.map((reveal) =>
        reveal.vote.trap === MEMORY_GUARD_TRAP ? { ...reveal, failure: VOLUNTEER_MEMORY_LIMIT_CODE } : reveal,
      )
      return { ...event, reveals }
    }
    case 'lost': {
      const losses = event.losses.map((loss) => {
        if (supportsLongTasks(nodes[loss.node])) return loss
        if (loss.reason === 'fault/wall-time') return { ...loss, reason: VOLUNTEER_TIME_LIMIT_CODE }
        return event.now >= base.deadline ? { ...loss, reason: 'not-needed' } : loss
      })
      return { ...event, losses }
    }
    default:
      return event
  }
}
