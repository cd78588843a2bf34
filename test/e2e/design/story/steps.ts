/** The steps that people can take, and the order that a seed gives them. */
import { type Random, shuffled } from '@askee/core'
import { copyComputer, dismissAlarms } from './alarms.ts'
import {
  type Computer,
  canAdvance,
  createVolunteer,
  isAdmitted,
  isAlarmed,
  listProjects,
  type Model,
  mayWork,
  PROJECTS,
  type ProjectName,
  TRAFFIC_GB,
  updateBackups,
  type Volunteer,
} from './model.ts'
import { continuePythonJob, interruptPythonJob } from './python-job.ts'
import type { World } from './world.ts'

export interface Step {
  readonly text: string
  /** Changes the model. It runs before `perform`. */
  update(): unknown
  perform(world: World): Promise<unknown>
}

const STRICTER_TRAFFIC_GB = 400
const RULES_FILES = ['remembered/rules.sealed', 'remembered/rules.sealed.copy']
const GENERATIONS_FILES = ['generations', 'generations.copy']

const computersOf = ({ lab, volunteers }: Model): Computer[] => [lab, ...volunteers]
const hasJoined = ({ saved }: Volunteer): boolean => saved.size > 0
/** The faults of a release cannot be mended, so only upgraded computers get into trouble. */
const isSound = ({ isOld, isDiskFull }: Computer): boolean => !isOld && !isDiskFull
/** Whether it can give or resume a consent. */
const canAgree = (one: Volunteer): boolean => !one.isDiskFull && !isAlarmed(one)
const canRunPython = ({ name, consents, isPaused }: Volunteer): boolean =>
  name === 'guest' && consents.get('server') === 'live' && !isPaused

/** The honest volunteers in other homes who work for the lab, if they and the lab run the present version. */
function listWorkingHomes(model: Model): Volunteer[] {
  if (!isSound(model.lab)) return []
  return model.volunteers.filter(
    (one) => (one.name === 'ann' || one.name === 'bob') && isSound(one) && mayWork(model, one),
  )
}

function join({ lab }: Model, one: Volunteer, project: ProjectName): Step {
  const isOffered = one.consents.get(project) === 'offered'
  const isPairing = one.name === 'desk' && project === 'lab' && !isOffered
  const isByLink = one.name === 'guest' && project === 'server' && !isOffered
  return {
    text: isPairing ? 'desk pairs with lab' : `${one.name} joins ${project}${isByLink ? ' by its link' : ''}`,
    update() {
      one.consents.set(project, 'live')
      if (!isPairing) return
      one.isOwn = true
      if (lab.isClosed && one.decision === 'none') one.decision = 'approved'
    },
    perform: (world) =>
      isByLink
        ? world.joinByLink(one.name)
        : world.join(one.name, project, isOffered ? 'offer' : isPairing ? 'pairing' : 'invitation'),
  }
}

function repair({ name }: Computer, files: readonly string[], update: () => unknown = () => {}): Step {
  return {
    text: `${name} repairs a damaged ${files[0]}`,
    update,
    perform: (world) => world.repair(name, files),
  }
}

function restore(one: Volunteer, ownTrafficGb?: number): Step {
  return {
    text: `${one.name} restores onto a new computer${ownTrafficGb ? ' with stricter rules' : ''}`,
    update() {
      one.consents.clear()
      for (const project of one.saved) one.consents.set(project, 'offered')
      const trafficGb = ownTrafficGb ?? TRAFFIC_GB
      Object.assign(one, { isDiskFull: false, isPaused: false, isRestored: true, trafficGb })
    },
    perform: (world) => world.restore(one.name, ownTrafficGb),
  }
}

function resume(one: Volunteer): Step {
  // After a repair, the manual asks the user to check the rules first.
  const trafficGb = one.trafficGb === 'lost' ? TRAFFIC_GB : undefined
  return {
    text: `${one.name} resumes`,
    update() {
      for (const project of listProjects(one, 'suspended')) one.consents.set(project, 'live')
      Object.assign(one, { isPaused: false }, trafficGb && { trafficGb })
    },
    perform: (world) => world.resume(one.name, trafficGb),
  }
}

/** For each kind of step, those whose preconditions hold. */
const STEPS = {
  pair: (model) =>
    model.volunteers
      .filter(
        (one) => one.name === 'desk' && !one.consents.has('lab') && !one.isDiskFull && !model.lab.isDiskFull,
      )
      .map((one) => join(model, one, 'lab')),

  join: (model) =>
    model.volunteers
      .filter((one) => canAgree(one) && (one.name !== 'desk' || hasJoined(one)))
      .flatMap((one) =>
        PROJECTS.filter(
          (project) => !one.consents.has(project) && (one.name !== 'desk' || project !== 'lab'),
        ).map((project) => join(model, one, project)),
      ),

  'join again': (model) =>
    model.volunteers
      .filter(canAgree)
      .flatMap((one) => listProjects(one, 'offered').map((project) => join(model, one, project))),

  'join by link'(model) {
    const guest = createVolunteer('guest')
    const joining = join(model, guest, 'server')
    return [
      {
        text: `${joining.text}, on a new computer`,
        update: () => [model.volunteers.push(guest), joining.update()],
        perform: (world) => world.install().then(() => joining.perform(world)),
      },
    ]
  },

  pause: ({ volunteers }) =>
    volunteers
      .filter((one) => !one.isPaused && one.consents.get('lab') === 'live')
      .map((one) => ({
        text: `${one.name} pauses`,
        update: () => Object.assign(one, { isPaused: true }),
        perform: (world) => world.client(one.name).pause({ until: 'resumed' }),
      })),

  resume: ({ volunteers }) => volunteers.filter((one) => one.isPaused && canAgree(one)).map(resume),

  revoke: ({ volunteers }) =>
    volunteers.flatMap((one) =>
      listProjects(one, 'live').map((project) => ({
        text: `${one.name} revokes ${project}`,
        update: () => [one.consents, one.saved].map((projects) => projects.delete(project)),
        perform: (world: World) => world.revoke(one.name, project),
      })),
    ),

  block: ({ lab, volunteers }) =>
    volunteers
      .filter((one) => one.name !== 'liar' && one.consents.get('lab') === 'live' && !lab.isDiskFull)
      .filter(({ decision }) => decision !== 'blocked')
      .map((one) => ({
        text: `lab blocks ${one.name}`,
        update: () => Object.assign(one, { decision: 'blocked' }),
        perform: (world) => world.decide([one.name], 'blocked'),
      })),

  approve(model) {
    const refused = model.volunteers.filter(
      (one) =>
        one.name !== 'liar' &&
        one.consents.get('lab') === 'live' &&
        !isAdmitted(model, one) &&
        !isAlarmed(one),
    )
    if (refused.length === 0 || model.lab.isDiskFull) return []
    const names = refused.map(({ name }) => name)
    return [
      {
        text: `lab approves ${names.join(', ')}`,
        update: () => refused.map((one) => Object.assign(one, { decision: 'approved' })),
        perform: (world) => world.decide(names, 'approved'),
      },
    ]
  },

  // The guest's disk is large, because it must hold Python.
  'fill a disk': ({ volunteers }) =>
    volunteers.filter((one) => hasJoined(one) && isSound(one) && one.name !== 'guest').map(fillDisk),

  'fill the project’s disk': ({ lab }) => [lab].filter(isSound).map(fillDisk),

  'free a disk': (model) =>
    computersOf(model)
      .filter(({ isDiskFull }) => isDiskFull)
      .map((one) => ({
        text: `${one.name} frees its disk`,
        update: () => Object.assign(one, { isDiskFull: false }),
        perform: async (world) => world.freeDisk(one.name),
      })),

  'cut the power': (model) =>
    [model.lab, ...model.volunteers.filter(hasJoined)]
      .filter(({ isOld }) => !isOld)
      .map(({ name }) => ({
        text: `${name} loses power, and starts again`,
        update: () => {},
        perform: (world) => world.restart(name, 'kill'),
      })),

  repair: ({ volunteers }) =>
    volunteers
      // A repair has removed the file of lost rules.
      .filter((one) => isSound(one) && !isAlarmed(one) && one.trafficGb !== 'lost')
      .filter((one) => listProjects(one, 'live').length > 0)
      .flatMap((one) => [
        repair(one, ['consents.db'], () => one.consents.clear()),
        repair(one, RULES_FILES, () => Object.assign(one, { isPaused: true, trafficGb: 'lost' })),
        repair(one, GENERATIONS_FILES, () => {
          for (const project of listProjects(one, 'live')) one.consents.set(project, 'suspended')
          one.isPaused = true
        }),
        repair(one, ['audit.db']),
        repair(one, ['personality.db']),
      ]),

  'repair the project'({ lab, volunteers }) {
    function close(): void {
      lab.isClosed = true
      for (const one of volunteers)
        Object.assign(one, { isOwn: false }, one.decision === 'approved' && { decision: 'none' })
    }
    if (!isSound(lab) || volunteers.some(isAlarmed)) return []
    return [
      repair(lab, ['trust.db'], close),
      repair(lab, GENERATIONS_FILES, close),
      repair(lab, ['audit.db']),
    ]
  },

  // A new computer has the new version, which would leave nobody to upgrade.
  restore: ({ volunteers }) =>
    volunteers
      .filter((one) => hasJoined(one) && !one.isOld && !isAlarmed(one))
      .flatMap((one) => [restore(one), restore(one, STRICTER_TRAFFIC_GB)]),

  upgrade: ({ volunteers }) => volunteers.filter(({ isOld }) => isOld).map(upgrade),

  'upgrade the project': ({ lab }) => (lab.isOld ? [upgrade(lab)] : []),

  'copy a computer': (model) =>
    listWorkingHomes(model).map((one) => ({
      text: `a thief runs a copy of the computer of ${one.name}`,
      update: () =>
        Object.assign(one, { copy: 'alarmed', decision: 'blocked', decisionBeforeAlarm: one.decision }),
      perform: (world) => copyComputer(world, one.name),
    })),

  'dismiss the alarms': ({ lab, volunteers }) =>
    volunteers
      .filter((one) => isAlarmed(one) && !one.isDiskFull && !lab.isDiskFull)
      .map((one) => ({
        text: `${one.name} and the projects dismiss their alarms`,
        update: () => Object.assign(one, { copy: 'dismissed', decision: one.decisionBeforeAlarm }),
        perform: (world) => dismissAlarms(world, one.name),
      })),

  move: ({ volunteers }) =>
    volunteers
      .filter((one) => hasJoined(one) && !one.isOld && one.name !== 'desk')
      .map(({ name }) => ({
        text: `${name} restarts at a new address`,
        update: () => {},
        perform: (world) => world.move(name),
      })),

  'move the project': (model) =>
    listWorkingHomes(model)
      .filter(({ name }) => name === 'bob')
      .map(() => ({
        text: 'lab restarts at a new address, and dials bob',
        update: () => {},
        perform: (world) => world.moveLab(),
      })),

  'interrupt Python': (model) =>
    model.volunteers.filter(canRunPython).map(() => ({
      text: 'a Python script sends a job to server, and is killed',
      update: () => Object.assign(model, { python: 'interrupted' }),
      perform: interruptPythonJob,
    })),

  'continue Python': (model) =>
    model.volunteers
      .filter((one) => canRunPython(one) && model.python === 'interrupted')
      .map(() => ({
        text: 'the script continues its job, whose record is verified and read',
        update: () => Object.assign(model, { python: 'finished' }),
        perform: continuePythonJob,
      })),
} satisfies Record<string, (model: Model) => Step[]>

function fillDisk(one: Computer): Step {
  return {
    text: `the disk of ${one.name} fills up`,
    update: () => Object.assign(one, { isDiskFull: true }),
    perform: async (world) => world.fillDisk(one.name),
  }
}

function upgrade(one: Computer): Step {
  return {
    text: `${one.name} upgrades`,
    update: () => Object.assign(one, { isOld: false }),
    perform: (world) => world.restart(one.name, 'stop'),
  }
}

export type Kind = keyof typeof STEPS
export const KINDS = Object.keys(STEPS) as Kind[]

/** What people do at the end until the job can finish, the first possible one each time. */
const REMEDIES: readonly Kind[] = [
  'upgrade the project',
  'free a disk',
  'approve',
  'resume',
  'join again',
  'pair',
  'join',
]

/** The steps that make others possible again, after a restore has undone them. */
const ENABLERS: Partial<Record<Kind, Kind>> = { resume: 'pause', approve: 'block' }

export function updateModel(model: Model, step: Step): void {
  step.update()
  updateBackups(model)
}

/** The steps in which the first volunteers join, and those that follow once their backups are stored. */
export function listOpeningSteps(model: Model): [Step[], Step[]] {
  const joins = model.volunteers.filter(({ name }) => name !== 'desk').map((one) => join(model, one, 'lab'))
  const begin: Step = {
    text: 'the job begins',
    update: () => Object.assign(model, { hasJobBegun: true }),
    perform: async () => {},
  }
  return [joins, model.isUpgradedFirst ? [upgrade(model.lab), begin] : [begin]]
}

/** Yields a step of each kind, in random order. The caller updates the model before it takes the next one. */
export function* drawSteps(model: Model, kinds: readonly Kind[], random: Random): Generator<[Kind, Step]> {
  let left = [...kinds]
  const isPossible = (kind: Kind): boolean => STEPS[kind](model).length > 0
  while (left.length > 0 || !canAdvance(model)) {
    left = shuffled(left, random)
    const at = left.findIndex(isPossible)
    const kind =
      at < 0
        ? [...left.flatMap((kind) => ENABLERS[kind] ?? []), ...REMEDIES].find(isPossible)
        : left.splice(at, 1)[0]
    if (kind === undefined) return
    const steps = STEPS[kind](model)
    yield [kind, steps[random.below(steps.length)] as Step]
  }
}
