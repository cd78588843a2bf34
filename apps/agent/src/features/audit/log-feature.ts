import { defineFeature } from '../../runtime/feature.ts'
import { networkFeature } from '../network/feature.ts'
import { openAuditService } from './service.ts'

/** The audit log's checkpoints, witnesses and alarms. Features that write to the log need it, so that it stops after them. */
export const auditLogFeature = defineFeature({
  needs: [networkFeature],
  create: async (context, { stores, mesh }) => ({ audit: await openAuditService(context, stores, mesh) }),
  services: ({ audit, consents }) => [
    ...audit.watch.parts,
    // Flushes the consent history, so that the last signed checkpoint covers all of it.
    { start: async () => {}, stop: () => consents.history.settled() },
  ],
})
