import { AskeeError } from '@askee/core'
import type { GossipSub } from '@libp2p/gossipsub'

const MAX_BACKOFF_SECONDS = 3600

interface ControlEntry {
  readonly topicID?: string | undefined
  readonly backoff?: number | undefined
}

/** gossipsub internals that are not part of its public interface. */
interface GossipSubInternals {
  handleControlMessage?(
    peer: string,
    control: Partial<Record<'graft' | 'prune', ControlEntry[]>>,
  ): Promise<void>
}

/**
 * Handles one GRAFT and one PRUNE per topic of a message, and caps the backoff that a peer may ask for. gossipsub 17.2.9 does
 * that itself, but needs a newer libp2p.
 * @throws AskeeError `mesh/internal` if gossipsub's internals have changed
 */
export function limitGossipControl(pubsub: GossipSub): void {
  const internals = pubsub as unknown as GossipSubInternals
  const handle = internals.handleControlMessage?.bind(pubsub)
  if (!handle)
    throw new AskeeError(
      'mesh/internal',
      'expected the control messages of gossipsub, received another version',
    )
  internals.handleControlMessage = (peer, control) =>
    handle(peer, {
      ...control,
      graft: oncePerTopic(control.graft),
      prune: oncePerTopic(control.prune).map((one) => ({
        ...one,
        backoff: Math.min(one.backoff ?? 0, MAX_BACKOFF_SECONDS),
      })),
    })
}

function oncePerTopic(entries: readonly ControlEntry[] = []): ControlEntry[] {
  return [...new Map(entries.map((entry) => [entry.topicID, entry])).values()]
}
