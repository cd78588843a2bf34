/** What the control API offers that some released agent lacks. The agent lists these names in its status. */
export const AGENT_FEATURES = [
  /** Campaigns accept `limits`, `baseline` and `deadlineFrom`, and deadlines of up to 90 days. */
  'ceilings',
  /** Campaigns accept `assurance: 'audited'`, `referee` and `refereeBudget`. */
  'referee',
  /** `POST /v1/shared`, and `shared` in a campaign. */
  'shared-data',
  /** A campaign may have 32 MiB of inline inputs instead of 3 MiB. */
  'large-requests',
  /** `GET /v1/volunteers`. */
  'volunteers',
  /** The routes below `/v1/runs`. */
  'runs',
  /** Campaigns accept `job` and `priority`, and can be held. */
  'queue',
  /** Campaigns and runs accept `idempotencyKey`, and the list of campaigns shows it. */
  'idempotency',
  /** Campaigns form jobs, count their `outcomes`, and can be annotated and deleted. */
  'jobs',
  /** `/v1/admission`, private invitations, and `admission` in a campaign. */
  'admission',
  /** `POST /v1/inputs`. */
  'inputs',
  /** `private.site` in an invitation. */
  'sites',
  /** `/v1/relay`, and `paths` in the status. */
  'relay',
  /** `POST /v1/repair`, and `damage` in the state and the status. */
  'repair',
  /** `f` and `engines` in `POST /v1/campaigns/:id/schedule`. */
  'lowering',
  /** `GET /v1/campaigns/:id/story` and `/timeline`. */
  'history',
  /** `GET /v1/campaigns/:id/waits`. */
  'waits',
  /** `problems` in campaigns and their waits, `GET /v1/runs/:id/notices` and `POST /v1/sandbox/check`. */
  'problems',
  /** `POST /v1/campaigns/:id/record`. */
  'records',
  /** `POST /v1/campaigns/:id/record/listing`. Records have version 2 of the format. */
  'record-listing',
  /** `/v1/alarms`, and `alarms` in the status. */
  'alarms',
  /** `/v1/expiries`, `expiries` in the status, and the volunteers' order `consent`. */
  'expiries',
] as const
export type AgentFeature = (typeof AGENT_FEATURES)[number]

/** The features of the last release that did not list them. Of the releases numbered 0.1.0, only it reports `listenProblems`. */
const UNLISTED_FEATURES: readonly AgentFeature[] = ['ceilings', 'referee', 'shared-data', 'large-requests']

/** Whether the agent that returned `status` has a feature. */
export function hasAgentFeature(
  status: { readonly features?: readonly string[] | undefined; readonly listenProblems?: unknown },
  feature: AgentFeature,
): boolean {
  return (status.features ?? (status.listenProblems === undefined ? [] : UNLISTED_FEATURES)).includes(feature)
}
