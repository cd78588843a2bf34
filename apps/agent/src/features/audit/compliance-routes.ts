import {
  COMPLIANCE_PROFILES,
  type ComplianceProfile,
  checkCompliance,
  countHeldSubjects,
  listRemovals,
} from '@askee/audit'
import type { complianceRoutes } from '@askee/client'
import { AskeeError, type Clock } from '@askee/core'
import type { RouteHandlers } from '../../http/register-routes.ts'
import type { AuditService } from './service.ts'

export interface ComplianceRouteComponents {
  readonly clock: Clock
  readonly audit: AuditService
}

export function createComplianceHandlers({
  audit,
  clock,
}: ComplianceRouteComponents): RouteHandlers<typeof complianceRoutes> {
  const { retention, database, watch } = audit

  return {
    auditCompliance: async ({ body }) => {
      const { profiles, region } = body
      const asked = profiles.length === 0 ? [...COMPLIANCE_PROFILES.values()] : profiles.map(profileNamed)
      const now = clock.now()
      const checked = []
      for (const profile of asked) {
        const findings = await checkCompliance(audit, profile, { now, region })
        checked.push({ id: profile.id, title: profile.title, findings })
      }
      return { profiles: checked, holds: countHeldSubjects(database) }
    },
    purgeAudit: ({ body }) => {
      const { profile, region } = body
      // While an alarm is open, content may be evidence and the removal could not be signed, so it would look like
      // tampering.
      watch.standing.assertGood()
      return retention.purge(profileNamed(profile), region)
    },
    auditRemovals: () => listRemovals(audit),
    holdAudit: ({ body }) => {
      const { subject, reason } = body
      return retention.hold(subject, reason)
    },
    releaseAudit: async ({ body }) => {
      const { subject, hold, reason } = body
      return { receipt: await retention.release(subject, hold, reason) }
    },
    eraseAudit: ({ body }) => {
      const { subject, reason } = body
      watch.standing.assertGood()
      return retention.erase(subject, reason)
    },
  }
}

function profileNamed(id: string): ComplianceProfile {
  const profile = COMPLIANCE_PROFILES.get(id)
  if (profile !== undefined) return profile
  throw new AskeeError(
    'audit/unknown-profile',
    `there is no profile ${id}; the profiles are: ${[...COMPLIANCE_PROFILES.keys()].join(', ')}`,
  )
}
