import {
  COMPLIANCE_PROFILES,
  type ComplianceProfile,
  checkCompliance,
  countHeldSubjects,
  listControls,
  listRemovals,
} from '@askee/audit'
import type { complianceRoutes } from '@askee/client'
import { AskeeError } from '@askee/core'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'

export function createComplianceHandlers({
  audit,
  clock,
}: Pick<Uses<'audit'>, 'audit' | 'clock'>): RouteHandlers<typeof complianceRoutes> {
  const { retention, database, watch } = audit

  return {
    auditCompliance: async ({ body: { profiles, region } }) => {
      const asked = profiles.length === 0 ? [...COMPLIANCE_PROFILES.values()] : profiles.map(profileNamed)
      const now = clock.now()
      const checked = []
      for (const profile of asked) {
        const findings = await checkCompliance(audit, profile, { now, region })
        const { id, title, unchecked } = profile
        checked.push({ id, title, findings, checked: listControls(profile), unchecked })
      }
      return { profiles: checked, holds: countHeldSubjects(database) }
    },
    purgeAudit: ({ body: { profile, region } }) => {
      // While an alarm is open, content may be evidence, and the removal could not be signed and would look like tampering.
      watch.health.assertGood()
      return retention.purge(profileNamed(profile), region)
    },
    auditRemovals: () => listRemovals(audit),
    holdAudit: ({ body }) => retention.hold(body.subject, body.reason),
    releaseAudit: async ({ body }) => ({
      receipt: await retention.release(body.subject, body.hold, body.reason),
    }),
    eraseAudit: ({ body }) => {
      watch.health.assertGood()
      return retention.erase(body.subject, body.reason)
    },
  }
}

function profileNamed(id: string): ComplianceProfile {
  const profile = COMPLIANCE_PROFILES.get(id)
  if (profile !== undefined) return profile
  const known = [...COMPLIANCE_PROFILES.keys()].join(', ')
  throw new AskeeError('audit/unknown-profile', `there is no profile ${id}; the profiles are: ${known}`)
}
