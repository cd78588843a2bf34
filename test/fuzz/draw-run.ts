import type { Milliseconds } from '@askee/core'
import { MIB, MINUTE, SECOND } from '@askee/core/units'
import type { Fault, Scenario } from '../../packages/simulator/src/mesh/scenario.ts'
import { SeededRandom } from '../../packages/simulator/src/shared/random.ts'
import { durationLimit, simpleDuration } from './cost.ts'
import { drawMoves, drawServers, drawSite } from './draw-lab.ts'
import { drawLines } from './draw-lines.ts'
import { ASSURANCES, drawCheaters, drawFaults, drawScenario, TIME_LIMIT } from './draw-scenario.ts'

type Volunteer = Scenario['volunteers'][number]
type ScenarioJob = Scenario['jobs'][number]

const LAB_PROFILES = ['servers', 'site', 'moves'] as const
export const PROFILES = [
  'small',
  'backlog',
  'overload',
  'collusion',
  'ordinary',
  'large',
  'lines',
  ...LAB_PROFILES,
] as const
export type Run = Scenario & { readonly profile: (typeof PROFILES)[number] }

/** Separates these draws from those of `drawScenario`, whose seeds some tests replay. */
const STREAM = 0x6a6f6273
/** Chosen so that the seeds that tests replay keep their scenarios. */
const LAB_STREAM = 0x6c61620a
const SHARES = { lab: 0.09, large: 0.01, ordinary: 0.15, lines: 0.04 }
/** The longest task, and the tick. The shortest task is a hundredth of the longest. */
const SCALES = [
  { cpuTime: 100 * SECOND, tick: SECOND },
  { cpuTime: 30 * MINUTE, tick: 20 * SECOND },
] as const
/** The slowest machine has half the median speed, and still finishes the longest task in time. */
const SHORT_LIMIT_FACTOR = 2.5

/** Draws the scenario of a seed: a lab, an uneven job such as researchers bring, a job on home lines, or one of `drawScenario`. */
export function drawRun(seed: number): Run {
  const lab = new SeededRandom((seed ^ LAB_STREAM) >>> 0)
  if (lab.happens(SHARES.lab)) {
    const profile = lab.pick(LAB_PROFILES)
    return { seed, profile, ...{ servers: drawServers, site: drawSite, moves: drawMoves }[profile](lab) }
  }
  const random = new SeededRandom((seed ^ STREAM) >>> 0)
  const draw = random.unit()
  if (draw >= 1 - SHARES.lines) return { seed, profile: 'lines', ...drawLines(random) }
  if (draw >= SHARES.large + SHARES.ordinary) return drawScenario(seed)
  const isLarge = draw < SHARES.large
  return { seed, profile: isLarge ? 'large' : 'ordinary', ...drawOrdinary(random, isLarge) }
}

function drawOrdinary(random: SeededRandom, isLarge: boolean): Omit<Scenario, 'seed'> {
  const scale = random.pick(SCALES)
  const f = random.pick([0, 1, 1, 2])
  const trouble = random.pick(['none', 'none', 'leavers', 'faults', 'cheaters'] as const)
  const slots = random.pick([[1], [1, 2, 4], [4]])
  const drawMachine = (): Volunteer => ({
    slots: random.pick(slots),
    speed: 2 ** (2 * random.unit() - 1),
    joinsAt: 0,
  })
  const steady = Array.from({ length: 2 * f + 1 + random.below(3) + (isLarge ? 5 : 0) }, drawMachine)
  const leavers = Array.from({ length: trouble === 'leavers' ? 1 + random.below(2) : 0 }, drawMachine)
  const hog = { ...drawMachine(), cheats: ['hog'] } as const
  const cheaters =
    trouble !== 'cheaters' ? [] : [...random.subset([hog]), ...drawCheaters(random, scale, steady.length)]
  const volunteers = [...steady, ...leavers, ...cheaters]
  const count = isLarge ? 100 + random.below(200) : 10 + random.below(40)
  // Until a campaign has a result, only its time limit tells a long task from one that is never returned.
  const job = drawJob(random, scale.cpuTime, { f, count, firstId: 0, hasShortLimit: cheaters.length > 0 })
  const second = { f: Math.min(f, 1), count: 5 + random.below(10), firstId: count, hasShortLimit: false }
  const hasSecond = trouble !== 'cheaters' && random.happens(0.2)
  const base = {
    tick: scale.tick,
    jobs: [job],
    ...(hasSecond && {
      secondProject: { ...drawJob(random, scale.cpuTime, second), at: random.below(scale.cpuTime) },
    }),
    ...(!hasSecond &&
      random.happens(0.25) && {
        admission: { mode: 'anyone', own: random.pick([[0], [...steady.keys()]]), outsiders: [] } as const,
      }),
  }
  const span = simpleDuration({ ...base, volunteers: steady, faults: [] })
  const faults: Fault[] = leavers.map((_, index) => ({
    kind: random.pick(['shutdown', 'kill', 'sleep'] as const),
    machine: steady.length + index,
    at: random.below(span),
    duration: Number.POSITIVE_INFINITY,
  }))
  if (trouble === 'faults') {
    faults.push(...drawFaults(random, volunteers, span, scale))
    for (const kind of random.subset(['hold', 'cancel'] as const))
      faults.push({
        kind,
        machine: 'requester',
        at: random.below(span),
        duration: 3 * scale.tick + random.below(span),
      })
  }
  const scenario = { ...base, volunteers, faults }
  // The deadline only ends a run that hangs, so it must not be stricter than the limit in `cost.ts`.
  return { ...scenario, deadline: durationLimit(scenario) + 30 * MINUTE }
}

function drawJob(
  random: SeededRandom,
  longest: Milliseconds,
  init: {
    readonly f: number
    readonly count: number
    readonly firstId: number
    readonly hasShortLimit: boolean
  },
): ScenarioJob {
  const failing = random.pick([0, 0, 0, 0.05, 0.3])
  const isEndless = random.happens(0.5)
  const timeLimit =
    init.hasShortLimit || (failing > 0 && isEndless) ? SHORT_LIMIT_FACTOR * longest : TIME_LIMIT
  const tasks = Array.from({ length: init.count }, (_, index) => {
    const fails = random.happens(failing)
    const cpuTime = fails && isEndless ? 100 * timeLimit : Math.ceil(longest / 100 ** random.unit())
    return { id: init.firstId + index, cpuTime, memoryBytes: 20 * MIB, crashes: fails && !isEndless }
  })
  return { at: 0, tasks, timeLimit, f: init.f, assurance: random.pick([...ASSURANCES, 'audited']) }
}
