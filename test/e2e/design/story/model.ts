/** What each person in the story has granted and done. It never depends on what the agents report, so a seed fixes the steps. */

export const PROJECTS = ['lab', 'server'] as const
/** `lab` runs the job. `server` is a second project, which volunteers also help. */
export type ProjectName = (typeof PROJECTS)[number]
/** `desk` is the researcher's second computer. `guest` installs Askee during the story. */
export type VolunteerName = 'ann' | 'bob' | 'desk' | 'liar' | 'guest'
/** `friend` helps nobody, and only checks the others' recovery codes. */
export type Name = ProjectName | VolunteerName | 'friend'

export interface Computer {
  readonly name: Name
  /** Whether it still runs the last release. */
  isOld: boolean
  isDiskFull: boolean
}

export interface Volunteer extends Computer {
  readonly name: VolunteerName
  /** `offered`: a restore has opened the project's invitation. */
  readonly consents: Map<ProjectName, 'live' | 'suspended' | 'offered'>
  /** The projects that the recovery code must bring back. */
  readonly saved: Set<ProjectName>
  isPaused: boolean
  /** The monthly cap in this computer's rules, or `lost` if they were damaged. */
  trafficGb: number | 'lost'
  /** The researcher's decision. */
  decision: 'none' | 'approved' | 'blocked'
  /** What applies again after a false alarm. */
  decisionBeforeAlarm?: Volunteer['decision']
  isOwn: boolean
  /** Whether an earlier computer of this person is lost. */
  isRestored: boolean
  /** Whether a thief has run a copy of the computer, and whether the alarms about that are still open. */
  copy: 'none' | 'alarmed' | 'dismissed'
}

export interface Model {
  /** `isClosed`: a repair has made every volunteer wait for approval. `hasName`: it announces a DNS name, and bob forwards a port, so that it can move. */
  readonly lab: Computer & { readonly isPrivate: boolean; readonly hasName: boolean; isClosed: boolean }
  readonly volunteers: Volunteer[]
  /** Whether the lab upgrades before its job begins. */
  readonly isUpgradedFirst: boolean
  hasJobBegun: boolean
  /** The state of the server's Python job. */
  python: 'none' | 'interrupted' | 'finished'
}

/** What volunteers allow, which is less than the invitations ask for. The low rate makes the job last without using CPU time. */
const LIMITS = { ramMbMax: 256, bandwidthMbpsMax: 1 } as const
/** The guest allows enough for Python. */
const GUEST_LIMITS = { ramMbMax: 1536, bandwidthMbpsMax: 9 } as const
/** The monthly cap that every volunteer sets, and that a restore must bring back. */
export const TRAFFIC_GB = 500

export function createVolunteer(name: VolunteerName): Volunteer {
  return {
    name,
    isOld: name === 'ann',
    isDiskFull: false,
    consents: new Map(),
    saved: new Set(),
    isPaused: false,
    trafficGb: TRAFFIC_GB,
    decision: 'none',
    isOwn: false,
    isRestored: false,
    copy: 'none',
  }
}

export function createModel(isPrivate: boolean, isUpgradedFirst: boolean, hasName: boolean): Model {
  return {
    lab: { name: 'lab', isOld: true, isDiskFull: false, isPrivate, hasName, isClosed: false },
    volunteers: (['ann', 'bob', 'desk', 'liar'] as const).map(createVolunteer),
    isUpgradedFirst,
    hasJobBegun: false,
    python: 'none',
  }
}

export function limitsOf(name: VolunteerName): { ramMbMax: number; bandwidthMbpsMax: number } {
  return name === 'guest' ? GUEST_LIMITS : LIMITS
}

export function isAlarmed({ copy }: Volunteer): boolean {
  return copy === 'alarmed'
}

export function listProjects(
  { consents }: Volunteer,
  phase: 'live' | 'suspended' | 'offered',
): ProjectName[] {
  return PROJECTS.filter((project) => consents.get(project) === phase)
}

export function isAdmitted({ lab }: Model, { decision }: Volunteer): boolean {
  return decision === 'approved' || (decision === 'none' && !lab.isClosed)
}

/** Whether both the volunteer and the researcher allow it to work on the job. */
export function mayWork(model: Model, volunteer: Volunteer): boolean {
  return volunteer.consents.get('lab') === 'live' && !volunteer.isPaused && isAdmitted(model, volunteer)
}

/** Whether the volunteer can update its backup. Behind routers, only its projects are sure to be reachable. */
export function canPublish(model: Model, volunteer: Volunteer): boolean {
  // A project holds nothing new for a volunteer in quarantine.
  const isSuspect = volunteer.name === 'liar' && model.hasJobBegun
  const isHolder = (project: ProjectName): boolean =>
    project === 'server' || (isAdmitted(model, volunteer) && !isSuspect && !model.lab.isDiskFull)
  return !volunteer.isDiskFull && !isAlarmed(volunteer) && listProjects(volunteer, 'live').some(isHolder)
}

/** Adds each new consent to its volunteer's backup, as soon as that can be updated. */
export function updateBackups(model: Model): void {
  for (const one of model.volunteers.filter((each) => canPublish(model, each)))
    for (const project of listProjects(one, 'live')) one.saved.add(project)
}

/** Whether the job has what it needs: two honest volunteers, or the researcher's own computer. */
export function canAdvance(model: Model): boolean {
  const able = model.volunteers.filter((one) => one.name !== 'liar' && !one.isDiskFull && mayWork(model, one))
  return !model.lab.isDiskFull && (able.length >= 2 || able.some(({ isOwn }) => isOwn))
}
