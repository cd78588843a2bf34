import type { NodeId } from '@askee/core'
import { defineFeature } from '../../runtime/feature.ts'
import { networkFeature } from '../network/feature.ts'
import { openAuditService } from './service.ts'

/** The audit log's checkpoints, witnesses and alarms. Features that write to the log need it, so that it stops after them. */
export const auditLogFeature = defineFeature({
  needs: [networkFeature],
  async create(context, { stores, mesh, knownPeers, trust }) {
    const isVolunteer = (peer: NodeId): boolean =>
      (knownPeers.isKnown(peer) && !knownPeers.isAdmitted(peer)) ||
      trust.countFinished(peer) > 0 ||
      // Its count has moved with its standing.
      trust.standing(peer).successor !== undefined
    return { audit: await openAuditService(context, stores, mesh, isVolunteer) }
  },
  services: ({ audit, consents }) => [
    ...audit.watch.parts,
    // Flushes the consent history, so that the last signed checkpoint covers all of it.
    { start: async () => {}, stop: () => consents.history.settled() },
  ],
})
