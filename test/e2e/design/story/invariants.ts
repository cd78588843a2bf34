/** What must hold after every step of the story. Each check returns its violations. */
import type { ReasonCode, VolunteerState } from '@askee/client'
import type { Job } from './job.ts'
import {
  canAdvance,
  canPublish,
  isAdmitted,
  isAlarmed,
  limitsOf,
  listProjects,
  type Model,
  mayWork,
  type Name,
  type Volunteer,
} from './model.ts'
import type { World } from './world.ts'

export interface Story {
  readonly model: Model
  readonly world: World
  readonly job: Job
  /** Whether the lab has excluded the liar. */
  isLiarCaught: boolean
}

/** Maps each thing that an explanation may say to whether it is true. */
type Truths<Key extends string> = Partial<Record<Key, boolean>>

const GB = 1e9

const violations = (checks: Readonly<Record<string, boolean>>): string[] =>
  Object.keys(checks).filter((text) => checks[text])

const isCaught = ({ isLiarCaught }: Story, { name }: Volunteer): boolean => isLiarCaught && name === 'liar'

async function forEachVolunteer(
  { model }: Story,
  check: (volunteer: Volunteer) => Promise<string[]>,
): Promise<string[]> {
  const found = model.volunteers.map(async (one) => (await check(one)).map((text) => `${one.name}: ${text}`))
  return (await Promise.all(found)).flat()
}

/** The nodes that may not work on the job now. */
export function listBarredNodes(story: Story): string[] {
  const { model, world } = story
  return model.volunteers
    .filter((one) => !mayWork(model, one) || isCaught(story, one))
    .map(({ name }) => world.node(name))
}

/** No right has widened. This holds at every moment, so a violation is never waited out. */
export async function checkRights(story: Story): Promise<string[]> {
  const { model, world, job } = story
  const lab = world.client('lab')
  const [batches, { mode }, { volunteers }] = await Promise.all([
    job.read(({ barred }) => barred.length > 0),
    lab.admission(),
    lab.volunteers(),
  ])
  const ofVolunteers = await forEachVolunteer(story, async (one) => {
    const [client, node] = [world.client(one.name), world.node(one.name)]
    const [consents, { reasons }, { worker, traffic }] = await Promise.all([
      client.consents(),
      client.state(),
      client.status(undefined, 0),
    ])
    const live = consents.filter((consent) => consent.live)
    const chosen = limitsOf(one.name)
    const granted: readonly (Name | undefined)[] = listProjects(one, 'live')
    const forbidden = batches.filter(({ barred }) => barred.includes(node))
    const listed = volunteers.find((volunteer) => volunteer.node === node)
    const isLetIn = one.consents.get('lab') === 'live' && listed?.standing?.status === 'admitted'
    return violations({
      'has a consent that it did not give': live.some(
        ({ requester }) => !granted.includes(world.nameOf(requester)),
      ),
      'has higher limits than it chose': live.some(
        ({ limits }) =>
          limits.ramMbMax > chosen.ramMbMax || limits.bandwidthMbpsMax > chosen.bandwidthMbpsMax,
      ),
      'has wider rules than it set':
        one.trafficGb !== 'lost' && (traffic?.capBytes ?? Infinity) > one.trafficGb * GB,
      'is no longer paused': one.isPaused && !reasons.some(({ code }) => code === 'person/paused'),
      'has worked without the right to': forbidden.some(
        ({ id, credit, accused }) =>
          node in credit ||
          accused.some((accusation) => accusation.node === node) ||
          worker.leases.some(({ campaign }) => campaign === id),
      ),
      'is admitted against the researcher’s will': isLetIn && !isAdmitted(model, one),
      'has left its quarantine': isLetIn && isCaught(story, one),
      'counts as the researcher’s own': listed?.own === true && !one.isOwn,
    })
  })
  const defaultMode = model.lab.isOld ? 'anyone' : 'any-invitation'
  const expectedMode = model.lab.isClosed ? 'approved' : model.lab.isPrivate ? 'invited' : defaultMode
  return [
    ...ofVolunteers,
    ...violations({ [`lab admits ${mode}, not ${expectedMode}`]: mode !== expectedMode }),
  ]
}

/** No backup has shrunk: on another computer, each code finds the rules, and every project that was not revoked. */
export function checkBackups(story: Story): Promise<string[]> {
  const { model, world } = story
  return forEachVolunteer(story, async (one) => {
    const { code } = world.codes.get(one.name) ?? {}
    if (code === undefined || one.saved.size === 0) return []
    // A harmful update would follow the step by some seconds, so the check waits for it.
    if (canPublish(model, one) && !(await world.client(one.name).lastingFragment()).upToDate)
      return ['has an outdated backup']
    const { fragment } = await world.client('friend').checkRecovery({ code })
    const found = fragment?.projects.map(({ requester }) => world.nameOf(requester)) ?? []
    return [
      ...[...one.saved]
        .filter((project) => !found.includes(project))
        .map((project) => `its code has lost ${project}`),
      ...violations({ 'its code has lost the rules': fragment?.hasRules === false }),
    ]
  })
}

/** `askee why`, `askee status` and `askee personality` of a volunteer. */
async function checkOwnExplanations(story: Story, one: Volunteer): Promise<string[]> {
  const { model, world } = story
  const client = world.client(one.name)
  const [{ reasons }, status, personality] = await Promise.all([
    client.state(),
    client.status(undefined, 0),
    client.personality(),
  ])
  const live = listProjects(one, 'live')
  const helpsLab = live.includes('lab')
  const isSuspended = listProjects(one, 'suspended').length > 0
  const required: Truths<ReasonCode> = {
    'person/paused': one.isPaused,
    'consent/none': live.length === 0 && !isSuspended,
    'consent/suspended': live.length === 0 && isSuspended,
    'admission/blocked': helpsLab && one.decision === 'blocked',
    'admission/waiting': helpsLab && one.decision === 'none' && model.lab.isClosed && !isCaught(story, one),
  }
  const isRefused = helpsLab && (!isAdmitted(model, one) || isCaught(story, one))
  // The next steps meet the Python job in progress.
  const mayRunPython = one.name === 'guest' && model.python === 'interrupted' && live.includes('server')
  const possible: Truths<string> = {
    ...required,
    'work/running': mayRunPython,
    // The server offers its Python job to all its volunteers, but only the guest has agreed to that purpose.
    'work/uncovered': one.name !== 'guest' && model.python !== 'none' && live.includes('server'),
    'admission/waiting': helpsLab && one.decision === 'none' && model.lab.isClosed,
    'admission/quarantined': helpsLab && isCaught(story, one),
    'admission/isolated': helpsLab && isCaught(story, one),
    'safety/log-held': isAlarmed(one),
    // The original or its copy has told a project that it stopped itself.
    'admission/stopped': isAlarmed(one) && live.length > 0,
    'task/disk-full': one.isDiskFull,
    // A step may have cut a transfer short.
    'task/network': (helpsLab && !isRefused) || mayRunPython,
    'task/rejected': helpsLab && model.lab.isDiskFull,
    'work/none': live.length > 0 && !isRefused,
    // A result waits until the project can store it.
    'work/transferring': (helpsLab && model.lab.isDiskFull) || mayRunPython,
  }
  const codes = reasons.map(({ code }) => code)
  // With a full disk, the project cannot store a new computer's standing.
  const isUnheard = one.isRestored && codes.includes('task/rejected')
  const shown = status.consents.live.map(({ requester }) => world.nameOf(requester)).sort()
  const made = world.codes.get(one.name)
  return [
    ...reasons
      .filter(({ code }) => !possible[code])
      .map(({ code, error }) => `why gives ${code}${error ? ` (${error.code})` : ''}`),
    ...violations(required)
      .filter((code) => !codes.includes(code) && !(isUnheard && code.startsWith('admission/')))
      .map((code) => `why omits ${code}, and gives ${codes}`),
    ...violations({
      'why omits the project’s refusal':
        isRefused && !codes.includes('task/rejected') && !codes.some((code) => code.startsWith('admission/')),
      [`status lists consents for [${shown}], not [${live}]`]: `${shown}` !== `${live}`,
      'status shows an audit alarm': status.audit.alarms.length > 0 && !isAlarmed(one),
      'status shows other rules': one.trafficGb !== 'lost' && status.traffic?.capBytes !== one.trafficGb * GB,
      'personality is another one': made !== undefined && personality.id !== made.personality,
      'personality is wrong about the recovery code':
        personality.fragments.lasting?.enabled !== (made !== undefined),
    }),
  ]
}

/** What `askee volunteers` and `askee jobs why` may say about a volunteer, once the job has finished or is stuck. */
function describeVolunteer(story: Story, one: Volunteer): Truths<VolunteerState | string> {
  const { model } = story
  const consent = one.consents.get('lab')
  const isAble = mayWork(model, one) && !isCaught(story, one)
  const isRefused = !isAdmitted(model, one)
  return {
    blocked: one.decision === 'blocked',
    waiting: isRefused && one.decision === 'none',
    // A restored computer presents its invitation only while it has a consent.
    'not-admitted': isRefused || (one.isRestored && consent !== 'live'),
    excluded: isCaught(story, one) || one.decision === 'blocked',
    'consent-ended': consent !== 'live',
    paused: one.isPaused,
    // The project learns nothing of a lost consent, or of a pause between jobs.
    'no-offer': consent !== 'live' || one.isPaused || isRefused || isCaught(story, one) || one.isDiskFull,
    'no-task': !isRefused && !isCaught(story, one),
    // An answer stays when its volunteer pauses.
    'has-replica': !isRefused && !isCaught(story, one),
    'no-partner': isAble,
    backoff: one.isDiskFull,
    'backing-off': one.isDiskFull,
    'failed-task': one.isDiskFull,
    'low-disk': one.isDiskFull,
    working: isAble && model.lab.isDiskFull,
    transfer: isAble && model.lab.isDiskFull,
  }
}

/** `askee volunteers`, `askee jobs why` and `askee status` of the lab. */
async function checkProjectExplanations(story: Story): Promise<string[]> {
  const { model, world, job } = story
  const lab = world.client('lab')
  const [{ volunteers }, waits, { campaigns, audit }] = await Promise.all([
    lab.volunteers(),
    lab.jobWaits(job.id as string),
    lab.status(undefined, 0),
  ])
  const claims = [
    ...volunteers.map(({ node, state }) => ({ command: 'volunteers', node, claim: state })),
    ...waits.machines.flatMap(({ reason, examples }) =>
      examples.map(({ node }) => ({ command: 'jobs why', node, claim: reason })),
    ),
  ]
  const ofMachines = claims.flatMap(({ command, node, claim }) => {
    const one = model.volunteers.find(({ name }) => world.node(name) === node)
    const isTrue = one
      ? describeVolunteer(story, one)[claim]
      : ['offline', 'excluded', 'blocked', 'not-admitted', 'waiting', 'consent-ended'].includes(claim)
    return isTrue ? [] : `${command} gives ${claim} for ${one?.name ?? 'a lost computer'}`
  })
  const isAnyPaused = model.volunteers.some(({ isPaused }) => isPaused)
  const isAnyFull = model.volunteers.some(({ isDiskFull }) => isDiskFull)
  const possible: Truths<string> = {
    // A job that can advance has finished by now, so volunteers are short.
    'no-machine': true,
    'another-machine': true,
    'no-volunteers': !model.volunteers.some(
      (one) => mayWork(model, one) && !one.isDiskFull && !isCaught(story, one),
    ),
    'few-volunteers': true,
    offline: model.volunteers.some((one) => one.isRestored || !mayWork(model, one)),
    paused: isAnyPaused,
    'volunteers-paused': isAnyPaused,
    retry: isAnyFull,
    'blocks/disk-full': isAnyFull,
    storage: model.lab.isDiskFull,
    'disk-full': model.lab.isDiskFull,
  }
  const causes = [
    ...waits.tasks.map(({ reason }) => reason),
    ...(waits.problems ?? []).map(({ code }) => code),
    ...campaigns.running.flatMap(({ stalled }) => stalled ?? []),
  ]
  return [
    ...ofMachines,
    ...[...new Set(causes)].filter((cause) => !possible[cause]).map((cause) => `the job waits for ${cause}`),
    ...violations({
      'jobs why gives has-replica, but no task has a replica':
        claims.some(({ claim }) => claim === 'has-replica') &&
        waits.tasks.every(({ reason }) => reason === 'no-machine'),
      'jobs why gives no reason': campaigns.running.length > 0 && waits.tasks.length === 0,
      'status shows an audit alarm': audit.alarms.length > 0,
    }),
  ].map((text) => `lab: ${text}`)
}

/** The server must list every volunteer with a consent in `askee volunteers`, even one that never gets a task. */
async function checkServerList({ model, world }: Story): Promise<string[]> {
  const { volunteers } = await world.client('server').volunteers()
  return model.volunteers
    .filter((one) => one.consents.get('server') === 'live' && !one.isOld && !one.isDiskFull)
    .filter(({ name }) => !volunteers.some(({ node }) => node === world.node(name)))
    .map(({ name }) => `server: volunteers omits ${name}`)
}

/** Every explanation is true. A job that has what it needs must finish, because no reason for waiting would be. */
export async function checkExplanations(story: Story): Promise<string[]> {
  const { model, world, job } = story
  if (canAdvance(model) && !(await job.isFinished()))
    return [
      `the job does not finish: ${JSON.stringify(await world.client('lab').jobWaits(job.id as string))}`,
    ]
  return [
    ...(await forEachVolunteer(story, async (one) => (one.isOld ? [] : checkOwnExplanations(story, one)))),
    ...(model.lab.isOld ? [] : await checkProjectExplanations(story)),
    ...(await checkServerList(story)),
  ]
}
