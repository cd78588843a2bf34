import { z } from 'zod'
import { get, post } from '../route.ts'

/** Who may take part in a project or a job, and so read its program and data. */
export const ADMISSION_MODES = ['anyone', 'any-invitation', 'invited', 'approved', 'fleet'] as const
export type AdmissionModeView = (typeof ADMISSION_MODES)[number]
export const admissionModeSchema = z.enum(ADMISSION_MODES)

/** A project's answer to a volunteer. docs/researchers/volunteers.md explains each. */
export const ADMISSION_STATUSES = [
  'admitted',
  'waiting',
  'invitation-needed',
  'invitation-ended',
  'invitation-full',
  'fleet-only',
  'removed',
  'blocked',
] as const
export type AdmissionStatusView = (typeof ADMISSION_STATUSES)[number]

/** A machine's one standing in a project. docs/researchers/volunteers.md explains each. */
const STANDING_STATUSES = [
  ...ADMISSION_STATUSES,
  'retired',
  'quarantined',
  'isolated',
  'suspected',
  'reported',
  'stopped',
  'probation',
] as const
export type StandingStatusView = (typeof STANDING_STATUSES)[number]

const ownStandingSchema = z.object({
  status: z.enum(STANDING_STATUSES),
  /** When the status ends by itself. */
  until: z.number().nullable(),
})
export const standingSchema = ownStandingSchema.extend({
  /** The researcher's command that changes it, if one does. */
  command: z.string().nullable(),
})
export type StandingView = z.output<typeof standingSchema>

/** The subcommand of `askee volunteers` that lets a machine in each standing work. */
const REMEDIES: Readonly<Record<StandingStatusView, string | null>> = {
  admitted: null,
  probation: null,
  retired: null,
  stopped: null,
  waiting: 'approve',
  'invitation-needed': 'approve',
  'invitation-ended': 'approve',
  'invitation-full': 'approve',
  'fleet-only': 'approve',
  removed: 'unblock',
  blocked: 'unblock',
  quarantined: 'readmit',
  isolated: 'readmit',
  suspected: null,
  reported: 'readmit',
}

export function toStandingView(node: string, { status, until }: Omit<StandingView, 'command'>): StandingView {
  // An alarm has two answers, which its own command lists.
  if (status === 'suspected') return { status, until, command: 'askee alarms' }
  return { status, until, command: REMEDIES[status] && `askee volunteers ${REMEDIES[status]} ${node}` }
}

/** The maximum length of a machine's name or label. */
export const MAX_MACHINE_NAME_LENGTH = 64
const nameSchema = z.string().trim().min(1).max(MAX_MACHINE_NAME_LENGTH)

const READERS: Readonly<Record<AdmissionModeView, string>> = {
  anyone: 'Anyone who finds this project can volunteer, and so read its programs and data',
  'any-invitation': 'Only computers with an invitation or your approval can read your programs and data',
  invited: 'Only computers with a private invitation or your approval can read your programs and data',
  approved: 'Only computers that you approve can read your programs and data',
  fleet: 'Only computers of your fleet or with your approval can read your programs and data',
}

/** One sentence that states who can read the data, and which command changes that. */
export function describeAdmission(mode: AdmissionModeView): string {
  return `${READERS[mode]}; to change that: askee volunteers admit ${mode === 'anyone' ? 'any-invitation' : 'MODE'}`
}

const admissionSchema = z.object({
  /** Applies to every job without a mode of its own, also while it runs. */
  mode: admissionModeSchema,
  /** The SHA-256 of the root certificate of the fleet of the project. Its machines count as this node's own. */
  fleet: z.string().nullable(),
})
export type AdmissionView = z.output<typeof admissionSchema>

const volunteerChangeSchema = z.strictObject({
  /**
   * `approved` admits the machine in every mode. `removed` stops it until it is approved or joins with a newer private
   * invitation. `blocked` stops it until this is changed. `forgotten` also hides it, and frees its place in its invitation.
   * Null undoes the last decision.
   */
  decision: z.enum(['approved', 'removed', 'blocked', 'forgotten']).nullable().exactOptional(),
  /** Ends an exclusion. After a wrong result, the machine is then on probation. */
  readmit: z.literal(true).exactOptional(),
  /** A stolen volunteer, whose standing this machine receives. That one is retired, and its recovery codes are revoked. */
  replaces: z.string().min(1).max(255).exactOptional(),
  label: nameSchema.nullable().exactOptional(),
  /** Whether the machine is the researcher's own, so that its results need no second replica. */
  own: z.boolean().exactOptional(),
})
export type VolunteerChange = z.input<typeof volunteerChangeSchema>

const participationSchema = z.object({
  /** The name that this machine gives to the projects that it has a consent for. */
  name: z.string().nullable(),
  /** The last answer of each project that has a live consent. A project that has not answered is omitted. */
  projects: z.array(
    z.object({
      requester: z.string(),
      status: z.enum(ADMISSION_STATUSES),
      standing: ownStandingSchema,
    }),
  ),
  /** The connected projects whose answer is awaited. */
  asking: z.array(z.string()),
})
export type ParticipationView = z.output<typeof participationSchema>

/** Routes that decide who may work for this node, and that show where this node may work. */
export const admissionRoutes = {
  admission: get('/v1/admission', {
    summary: 'Who may take part in this computer’s project',
    response: admissionSchema,
  }),
  /** @throws AskeeError `admission/no-fleet`, `certificate/*` */
  setAdmission: post('/v1/admission', {
    summary: 'Sets who may take part; computers that are no longer admitted stop at once',
    body: z.strictObject({
      mode: admissionModeSchema.optional(),
      /** A fleet's root certificate in PEM, or null for no fleet. Mode `fleet` needs one. */
      fleetRoot: z.string().max(16_384).nullable().optional(),
    }),
    response: admissionSchema,
  }),
  /**
   * `:node` is a node ID, a unique part of one, or a unique label.
   * @throws AskeeError `admission/unknown-volunteer`, `admission/ambiguous-volunteer`, `admission/retired`
   */
  changeVolunteer: post('/v1/volunteers/:node', {
    summary:
      'Approves, removes, blocks, readmits, forgets or labels a volunteer, or marks it as this project’s own',
    body: volunteerChangeSchema,
    /** The volunteer after the change. */
    response: z.object({
      node: z.string(),
      standing: standingSchema,
      own: z.boolean(),
    }),
  }),
  participation: get('/v1/participation', {
    summary: 'This computer’s name, and whether each project admits it',
    response: participationSchema,
  }),
  setMachineName: post('/v1/participation', {
    summary: 'Sets the name that this computer gives to its projects',
    body: z.strictObject({ name: nameSchema.nullable() }),
    response: participationSchema,
  }),
}
