import { auditRoutes, complianceRoutes } from '@askee/client'
import { defineFeature } from '../../runtime/feature.ts'
import { alarmSourcesFeature } from '../alarms/sources.ts'
import { computeFeature } from '../compute/feature.ts'
import { createComplianceHandlers } from './compliance-routes.ts'
import { auditLogFeature } from './log-feature.ts'
import { createOwnAuditAlarms } from './own-alarms.ts'
import { createIdentityConflictAlarms } from './partner-alarms.ts'
import { createAuditHandlers } from './routes.ts'

/** Reading, verifying and exporting the audit log, and the alarms that it raises. */
export const auditFeature = defineFeature({
  needs: [auditLogFeature, alarmSourcesFeature, computeFeature],
  create(context, components) {
    const { audit, alarmSources, suspectedProjects } = components
    const conflictAlarms = createIdentityConflictAlarms({ ...context, ...components })
    suspectedProjects.addDetector((node) => audit.watch.conflicts.of(node) !== undefined)
    alarmSources.add(createOwnAuditAlarms({ ...context, ...components })).add(conflictAlarms.source)
    return { conflictAlarms }
  },
  services: ({ conflictAlarms }) => [conflictAlarms],
  routes: { ...auditRoutes, ...complianceRoutes },
  handlers: (components) => ({ ...createAuditHandlers(components), ...createComplianceHandlers(components) }),
})
