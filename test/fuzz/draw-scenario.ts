import type { Milliseconds } from '@askee/core'
import { GIB, HOUR, MIB, MINUTE, SECOND } from '@askee/core/units'
import type { AssuranceMode } from '@askee/requester'
import { type Cheat, CLAIM_CHEATS, RENAMING_CHEATS } from '../../packages/simulator/src/mesh/cheating.ts'
import type { Fault, Scenario } from '../../packages/simulator/src/mesh/scenario.ts'
import { SeededRandom } from '../../packages/simulator/src/shared/random.ts'
import { drawAdmission } from './draw-admission.ts'

type Volunteer = Scenario['volunteers'][number]
type ScenarioJob = Scenario['jobs'][number]

/** The usual CPU time of a task, and the tick that keeps such a campaign cheap. Only the first has the product's own tick. */
const SCALES = [
  { cpuTime: 2 * SECOND, tick: SECOND },
  { cpuTime: 2 * MINUTE, tick: 20 * SECOND },
  { cpuTime: 2 * HOUR, tick: 20 * MINUTE },
] as const
type Scale = (typeof SCALES)[number]

const CHEATS: readonly Cheat[] = [...CLAIM_CHEATS, 'liar', 'colluder', 'coalition', 'silent']
const LIES: readonly Cheat[] = ['liar', 'colluder', 'coalition', 'plotter', 'poisoner']
const MACHINE_FAULTS = [
  'kill',
  'shutdown',
  'sleep',
  'stall',
  'partition',
  'full-disk',
  'overload',
  'clock-jump',
] as const
const OWNER_FAULTS = ['pause', 'finish', 'freeze', 'revoke'] as const
export const ASSURANCES: readonly AssuranceMode[] = ['strict', 'audited', 'adaptive']
/** The default time limit of `askee run`. */
export const TIME_LIMIT: Milliseconds = 8 * HOUR
const SHORT_LIMIT_FACTOR = 4

/**
 * The kinds of scenario, and how many in 1,000 are of each. The rare ones cost more.
 * - `small`: a few tasks, with any faults and cheats
 * - `backlog`: many more tasks than slots, frequent audits, and volunteers that are slow or leave
 * - `overload`: honest machines that are all short of CPU, from start to end
 * - `collusion`: half of the volunteers collude, and frequent audits make the bound on wrong results low
 */
const PROFILES = { small: 940, backlog: 30, overload: 20, collusion: 10 } as const
type Profile = keyof typeof PROFILES
const PROFILE_DRAWS = Object.entries(PROFILES).flatMap(([name, count]) =>
  Array<Profile>(count).fill(name as Profile),
)

/**
 * Draws the campaigns, the machines and the faults of one run. Each run uses only a few kinds of faults and cheats, so that the
 * rare combinations of those come up often (Groce et al., "Swarm testing", 2012).
 */
export function drawScenario(seed: number): Scenario & { readonly profile: Profile } {
  const random = new SeededRandom(seed)
  const profile = random.pick(PROFILE_DRAWS)
  const draw = { small: drawProject, backlog: drawProject, overload: drawOverload, collusion: drawCollusion }
  const scenario = { seed, profile, ...draw[profile](random, profile) }
  const admission = profile === 'small' ? drawAdmission(scenario) : undefined
  // A removal wastes the work of the removed volunteer.
  return admission ? { ...scenario, admission, maxWork: Number.POSITIVE_INFINITY } : scenario
}

function drawCollusion(random: SeededRandom): Omit<Scenario, 'seed'> {
  const [, , scale] = SCALES
  const honest = Array.from({ length: 6 }, () => ({ slots: 1, joinsAt: 0 }))
  const lies = random.happens(0.25) ? (['plotter'] as const) : []
  const cheats = [
    ...lies,
    'false-start',
    ...random.subset(['false-slots', 'false-cpu-time'] as const),
  ] as const
  const slots = random.pick([4, 16])
  const volunteers = [...honest, ...honest.map((one) => ({ ...one, slots, cheats }))]
  const jobs = drawJobs(random, scale, 1, 'collusion')
  const deadline = 4 * estimateDuration(jobs, honest) + 20 * scale.tick
  return { tick: scale.tick, jobs, volunteers, faults: [], deadline }
}

function drawOverload(random: SeededRandom): Omit<Scenario, 'seed'> {
  const [scale] = SCALES
  const f = random.below(2)
  const volunteers = Array.from({ length: 2 * f + 2 + random.below(3) }, () => drawSteady(random))
  const jobs = drawJobs(random, scale, f, 'overload')
  const callbackTime = random.pick([100, 300, 1000])
  const share = random.pick([1, 0.3, 0.05])
  const machines = [...volunteers.keys(), ...random.subset(['requester'] as const)]
  const lasting = { kind: 'overload', at: SECOND, duration: Number.POSITIVE_INFINITY, share } as const
  // The requester handles the messages of all volunteers.
  const faults = machines.map((machine) => ({
    ...lasting,
    machine,
    callbackTime: machine === 'requester' ? Math.ceil(callbackTime / volunteers.length) : callbackTime,
  }))
  const deadline = (4 * estimateDuration(jobs, volunteers)) / share + 15 * MINUTE
  return { tick: scale.tick, jobs, volunteers, faults, deadline, maxWork: 2 * f + 2 }
}

function drawProject(random: SeededRandom, profile: Profile): Omit<Scenario, 'seed'> {
  const scale = random.pick(SCALES)
  const f = random.pick([0, 1, profile === 'backlog' ? 0 : 1])
  const steady = Array.from({ length: 2 * f + 1 + random.below(2) }, () => drawSteady(random))
  const others = drawUnsteady(random, scale, profile)
  const cheaters = drawCheaters(random, scale, steady.length)
  const volunteers = [...steady, ...others, ...cheaters]
  // Until a campaign has a result, only its time limit tells a long task from one that is never returned.
  const hasStallers = cheaters.some(
    ({ cheats }) => cheats?.includes('silent') || cheats?.includes('patient-failure'),
  )
  const shortLimit = SHORT_LIMIT_FACTOR * scale.cpuTime
  const jobs = drawJobs(random, scale, f, profile).map((job) =>
    hasStallers ? { ...job, timeLimit: shortLimit } : job,
  )
  const stalledTime = hasStallers ? 4 * shortLimit * cheaters.length : 0
  // More than f lying identities can use up the referee's budget. A clear majority then needs slow volunteers' votes on each task.
  const liars = cheaters.filter(({ cheats }) => cheats?.some((one) => LIES.includes(one)))
  const needsSlowVotes =
    others.some(({ cpuPercent }) => cpuPercent === 1) &&
    (liars.length > f || liars.some(({ cheats }) => cheats?.some((one) => RENAMING_CHEATS.includes(one))))
  const duration = estimateDuration(jobs, steady)
  const faults = drawFaults(random, volunteers, duration, scale)
  const isEnding = (fault: Fault): boolean => Number.isFinite(fault.duration)
  const calmAt = Math.max(duration, ...faults.filter(isEnding).map(({ at, duration }) => at + duration))
  const isOnlyLoad =
    others.length + cheaters.length === 0 &&
    faults.every(({ kind }) => kind === 'overload' || kind === 'stall')
  const hasFailures = jobs.some(({ tasks, timeLimit }) =>
    tasks.some((task) => task.crashes || task.cpuTime > timeLimit),
  )
  // If liars have used up the referee's budget, a failure stays unproven, and its task waits for the volunteers that have left.
  const awaitsAbsent = hasFailures && others.some(({ isTab }) => isTab) && liars.length > 0
  return {
    tick: scale.tick,
    jobs,
    volunteers,
    faults,
    deadline:
      calmAt +
      stalledTime +
      (awaitsAbsent ? 12 * HOUR : 0) +
      (needsSlowVotes ? (1 + jobs.flatMap(({ tasks }) => tasks).length) * 100 * scale.cpuTime : 0) +
      (hasFailures ? 8 : 4) * duration +
      (hasFailures ? 45 : 15) * MINUTE +
      20 * scale.tick,
    ...(isOnlyLoad && !hasFailures && { maxWork: 2 * f + 2 }),
  }
}

/** An honest volunteer that stays, and can compute every task. */
function drawSteady(random: SeededRandom): Volunteer {
  const slots = random.pick([1, 1, 2, 4])
  return {
    slots,
    speed: 0.7 + random.unit(),
    joinsAt: 0,
    ...(random.happens(0.5) && { memoryBytes: 3 * GIB }),
  }
}

/** Honest volunteers that are slow, browser tabs, or have only one slot. */
function drawUnsteady(random: SeededRandom, { cpuTime }: Scale, profile: Profile): Volunteer[] {
  const kinds = [{ slots: random.pick([1, 6, 64]), cpuPercent: 1 }, { isTab: true }, {}]
  const kind = random.pick(kinds)
  const length = random.pick(profile === 'backlog' ? [1, 3, 4] : [0, 0, 1, 1, 3])
  return Array.from({ length }, () => ({
    slots: 1,
    joinsAt: random.pick([0, random.below(4 * cpuTime)]),
    ...kind,
  }))
}

/** Right answers are promised only while at most half of the volunteers lie. Any number may make other false claims. */
export function drawCheaters(
  random: SeededRandom,
  { cpuTime }: { readonly cpuTime: Milliseconds },
  honest: number,
): Volunteer[] {
  const count = random.pick([0, 0, 0, 0, 1, 1, 2, 5])
  const kinds = count > honest ? CHEATS.filter((cheat) => !LIES.includes(cheat)) : CHEATS
  const draw = (): Cheat[] => Array.from({ length: 1 + random.below(3) }, () => random.pick(kinds))
  const common = random.happens(0.6) ? draw() : undefined
  const joinsAt = random.pick([0, random.below(2 * cpuTime)])
  return Array.from({ length: count }, () => ({
    slots: random.pick([1, 1, 4]),
    joinsAt,
    cheats: common ?? draw(),
  }))
}

function drawJobs(random: SeededRandom, scale: Scale, f: number, profile: Profile): ScenarioJob[] {
  const isSmall = profile === 'small'
  let id = 0
  const isFirstLarge = random.happens(0.4)
  return Array.from({ length: isSmall && random.happens(0.2) ? 2 : 1 }, (_, index) => {
    const count =
      { small: 1, overload: 8, backlog: 20, collusion: 50 }[profile] + random.below(f === 0 ? 14 : 6)
    const memoryBytes = isFirstLarge === (index === 0) ? 1.9 * GIB : 20 * MIB
    const failure = isSmall && random.happens(0.1) ? random.pick(['crashes', 'endless']) : undefined
    const timeLimit = failure === 'endless' ? SHORT_LIMIT_FACTOR * scale.cpuTime : TIME_LIMIT
    const failing = random.below(count)
    const tasks = Array.from({ length: count }, (_, i) => ({
      id: id++,
      cpuTime:
        failure === 'endless' && i === failing
          ? 100 * timeLimit
          : Math.ceil((0.5 + random.unit()) * scale.cpuTime),
      memoryBytes,
      crashes: failure === 'crashes' && i === failing,
    }))
    const assurance = profile === 'collusion' ? 'audited' : random.pick(ASSURANCES)
    const budget = {
      ...(profile === 'backlog' && { refereeBudget: random.pick([3, 30, 100]) }),
      ...(profile === 'collusion' && { refereeBudget: 100 }),
    }
    return { at: index * random.below(2 * scale.cpuTime), tasks, timeLimit, f, assurance, ...budget }
  })
}

/** About how long the jobs would take on the steady volunteers alone, with one slot each for large tasks. */
function estimateDuration(jobs: readonly ScenarioJob[], steady: readonly Volunteer[]): Milliseconds {
  const times = jobs.map(({ tasks, timeLimit, f }) => {
    const cpuTimes = tasks.map(({ cpuTime }) => Math.min(cpuTime, timeLimit))
    const slotsOf = ({ slots, memoryBytes = Number.POSITIVE_INFINITY }: Volunteer): number =>
      Math.min(slots, Math.floor(memoryBytes / (tasks[0]?.memoryBytes ?? 1)))
    // A task's replicas need different machines, so the largest ones cannot do all the work.
    const slots = steady
      .map(slotsOf)
      .sort((a, b) => b - a)
      .slice(2 * f)
    const work = cpuTimes.reduce((sum, time) => sum + time, 0)
    const capacity = Math.max(slots.at(0) ?? 1, slots.reduce((sum, count) => sum + count, 0) / (2 * f + 1))
    return work / capacity + Math.max(...cpuTimes)
  })
  return Math.ceil(times.reduce((sum, time) => sum + time, 0))
}

export function drawFaults(
  random: SeededRandom,
  volunteers: readonly Volunteer[],
  span: Milliseconds,
  { tick }: { readonly tick: Milliseconds },
): Fault[] {
  const faults: Fault[] = []
  const kinds = Array.from({ length: 1 + random.below(3) }, () =>
    random.pick([...MACHINE_FAULTS, ...OWNER_FAULTS]),
  )
  for (let left = random.pick([2, 6, 16]); left > 0; left--) {
    const kind = random.pick(kinds)
    const isOwnerFault = (OWNER_FAULTS as readonly string[]).includes(kind)
    const previous = faults.at(-1)
    // Races need a second fault soon after the first, on the same machine.
    const isBurst = previous !== undefined && previous.machine !== 'requester' && random.happens(0.3)
    const machine = isBurst
      ? previous.machine
      : !isOwnerFault && random.happens(0.3)
        ? 'requester'
        : random.below(volunteers.length)
    const at = isBurst
      ? previous.at + random.pick([0, previous.duration]) + random.below(100)
      : random.below(span)
    const duration = Math.ceil(random.pick([30, SECOND, 10 * tick, span / 2]) * (0.1 + 2 * random.unit()))
    const overlaps = (other: Fault): boolean =>
      other.machine === machine &&
      other.kind === kind &&
      other.at <= at + duration &&
      at <= other.at + other.duration
    if (faults.some(overlaps)) continue
    // A second sleep or full disk must not begin during the first.
    const mayMove = kind !== 'sleep' && kind !== 'full-disk' && random.happens(0.4)
    const when = { machine, at, duration, ...(mayMove && { beforeTaskEnd: random.below(40) - 10 }) } as const
    if (kind === 'overload')
      faults.push({
        ...when,
        kind,
        callbackTime: random.pick([5, 50, 300]),
        share: random.pick([1, 0.3, 0.05]),
      })
    else if (kind === 'clock-jump')
      faults.push({
        ...when,
        kind,
        offset: random.pick([-1, 1]) * random.pick([10 * SECOND, 4 * MINUTE, HOUR]),
      })
    else faults.push({ ...when, kind })
  }
  for (const [machine, { isTab, joinsAt }] of volunteers.entries()) {
    if (isTab)
      faults.push({
        kind: 'kill',
        machine,
        at: joinsAt + random.below(span / 2),
        duration: Number.POSITIVE_INFINITY,
      })
  }
  return faults
}
