import { auditRoutes, complianceRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { keyStoreFeature } from '../keys/store-feature.ts'
import { createComplianceHandlers } from './compliance-routes.ts'
import { auditLogFeature } from './log-feature.ts'
import { createAuditHandlers } from './routes.ts'

/** Reading, verifying and exporting the audit log. */
export const auditFeature = defineFeature({
  needs: [auditLogFeature, keyStoreFeature],
  routes: { ...auditRoutes, ...complianceRoutes },
  handlers: (components) => ({ ...createAuditHandlers(components), ...createComplianceHandlers(components) }),
})
