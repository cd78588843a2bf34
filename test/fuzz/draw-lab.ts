/** Scenarios of a lab: a few large machines, a borrowed cluster, and computers that are replaced during a job. */
import type { Milliseconds } from '@askee/core'
import { MIB, MINUTE, SECOND } from '@askee/core/units'
import type { Fault, Scenario } from '../../packages/simulator/src/mesh/scenario.ts'
import type { SeededRandom } from '../../packages/simulator/src/shared/random.ts'
import { simpleDuration } from './cost.ts'
import { ASSURANCES, TIME_LIMIT } from './draw-scenario.ts'

type Drawn = Omit<Scenario, 'seed'>
type ScenarioJob = Scenario['jobs'][number]

const TICK = MINUTE
/** By then the researcher has admitted the machines. */
const START = 5 * MINUTE

/** One or two large machines, whose audits no third one can do. The researcher's computer may be slow, and has up to three jobs. */
export function drawServers(random: SeededRandom): Drawn {
  const slots = random.pick([32, 64, 64])
  const volunteers = Array.from({ length: random.pick([1, 1, 2]) }, () => ({ slots, joinsAt: 0 }))
  const own = volunteers.length === 1 || random.happens(0.3) ? [...volunteers.keys()] : []
  const cpuTime = 12 * MINUTE
  const length = random.pick([1, 1, 2])
  const count = Math.ceil((60 + random.below(12)) / length / volunteers.length)
  const jobs = Array.from({ length }, (_, index) => drawJob(random, count, cpuTime, index * count))
  // A short job arrives when little but the audits of the others is left.
  const at = simpleDuration({ jobs, volunteers, faults: [] }) + random.below(cpuTime / 4)
  if (length > 1) jobs.push({ ...drawJob(random, 12, 5 * SECOND, length * count), at })
  const admission = { mode: 'invited', own, outsiders: [] } as const
  const researcher = { cpus: random.pick([4, 4, 16]), speed: random.pick([1, 0.5, 0.25]) }
  return { tick: TICK, researcher, jobs, volunteers, admission, faults: [], deadline: 40 * at }
}

/** A cluster whose nodes live for a few tasks. One of its hosts may be faulty. A site that is not the researcher's needs partners. */
export function drawSite(random: SeededRandom): Drawn {
  const isOwn = random.happens(0.7)
  const hosts = Array.from({ length: 3 }, (_, index) => ({
    ...({ slots: 2, joinsAt: 0, knownBy: 'site' } as const),
    ...(index === 0 && random.happens(0.7) && { cheats: ['faulty'] as const }),
  }))
  const others = Array.from({ length: isOwn ? random.below(2) : 2 }, () => ({ slots: 2, joinsAt: 0 }))
  const job = drawJob(random, (isOwn ? 24 : 8) + random.below(12), 4 * MINUTE)
  return withReplacements(random, {
    jobs: [{ ...job, assurance: random.pick(isOwn ? ['audited', 'adaptive'] : ASSURANCES) }],
    volunteers: [...hosts, ...others],
    admission: { mode: 'invited', own: isOwn ? [...hosts.keys()] : [], outsiders: [] },
  })
}

/** Volunteers who restore their personality on an empty disk, so that their standing moves. One of them may be faulty. */
export function drawMoves(random: SeededRandom): Drawn {
  const steady = { slots: 1, joinsAt: 0 }
  const mover = { ...steady, slots: random.pick([1, 4]), knownBy: 'personality' } as const
  const job = drawJob(random, 6 + random.below(10), 4 * MINUTE)
  return withReplacements(random, {
    jobs: [{ ...job, assurance: random.pick(ASSURANCES) }],
    volunteers: [mover, steady, steady, ...random.subset([{ ...mover, cheats: ['faulty'] as const }])],
    admission: {
      mode: random.pick(['anyone', 'invited', 'approved']),
      own: random.subset([0]),
      outsiders: [],
    },
  })
}

/** Gives each machine that the project can recognize a new identity, once or twice. */
function withReplacements(
  random: SeededRandom,
  plan: Pick<Drawn, 'jobs' | 'volunteers' | 'admission'>,
): Drawn {
  const span = simpleDuration({ ...plan, faults: [] })
  const faults = plan.volunteers.flatMap(({ knownBy }, machine) => {
    let at = START
    return Array.from({ length: knownBy ? 1 + random.below(2) : 0 }, (): Fault => {
      at += 4 * TICK + random.below(span / 3)
      return { kind: 'replace', machine, at, duration: TICK + random.below(TICK) }
    })
  })
  return { ...plan, tick: TICK, faults, deadline: 20 * span + 30 * MINUTE }
}

/** A job of similar tasks, with the defaults of `askee run`. */
function drawJob(random: SeededRandom, length: number, longest: Milliseconds, firstId = 0): ScenarioJob {
  const tasks = Array.from({ length }, (_, index) => ({
    id: firstId + index,
    cpuTime: longest - random.below(longest / 4),
    memoryBytes: 20 * MIB,
    crashes: false,
  }))
  return { at: START, tasks, timeLimit: TIME_LIMIT, f: 1, assurance: 'audited' }
}
