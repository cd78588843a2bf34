import { randomInt } from 'node:crypto'
import { benchmarkSize } from '@askee/core/testing'
import { DAY, HOUR, MIB, MINUTE } from '@askee/core/units'
import type { AssuranceMode } from '@askee/requester'
import { type Cheat, CLAIM_CHEATS } from '../../packages/simulator/src/mesh/cheating.ts'
import type { JobEnd } from '../../packages/simulator/src/mesh/requester.ts'
import { runScenario } from '../../packages/simulator/src/mesh/scenario.ts'
import { SeededRandom } from '../../packages/simulator/src/shared/random.ts'
import { WRONG_RESULT_LIMITS } from './collusion.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

/** Every way to cheat. Those that need another cheat to matter come with one. */
const KINDS: readonly (readonly Cheat[])[] = [
  ...[...CLAIM_CHEATS, 'liar', 'colluder', 'coalition', 'silent'].map((cheat) => [cheat as Cheat]),
  ['silent', 'false-slots', 'false-start', 'false-cpu-time'],
  ['silent', 'renamer'],
  ['false-failure', 'renamer'],
  ['colluder', 'renamer'],
  ['plotter', 'false-slots', 'false-start'],
]
const TASKS_PER_VOLUNTEER = benchmarkSize(5, 1)

interface Run {
  readonly seed: number
  readonly assurance: AssuranceMode
  readonly honest: number
  readonly cheaters: readonly (readonly Cheat[])[]
  readonly tasks: number
}

/** M-22 for tasks of hours, with 30 % dishonest volunteers of every kind: the wrong results, and the campaign's duration. */
export async function measureDishonesty(log: ProgressLogger): Promise<BenchmarkResult[]> {
  const seed = benchmarkSize(randomInt(2 ** 32), 1)
  const compare = async (
    what: string,
    run: Run,
    alone: JobEnd,
  ): Promise<{ wrong: number; slowdown: number }> => {
    const { at, wrong, accepted, report } = await runCampaign(run)
    log(
      `M-22: ${what}, ${run.assurance}, seed ${seed}: ${wrong} of ${accepted} wrong (reported bound ${report.confidence?.wrongAtMost}), ` +
        `${(at / HOUR).toFixed(1)} h against ${(alone.at / HOUR).toFixed(1)} h with the honest alone`,
    )
    return { wrong: (100 * wrong) / accepted, slowdown: at / alone.at }
  }
  const results: BenchmarkResult[] = []
  const slowdowns: number[] = []
  for (const [assurance, [least, aim]] of Object.entries(WRONG_RESULT_LIMITS)) {
    const run = planRun(seed, assurance as AssuranceMode, benchmarkSize(KINDS, KINDS.slice(-3)))
    const { wrong, slowdown } = await compare('every kind', run, await runCampaign({ ...run, cheaters: [] }))
    slowdowns.push(slowdown)
    const majority = { ...planRun(seed, run.assurance, Array(3).fill(['colluder'])), referee: false }
    const { wrong: controlWrong, accepted } = await runCampaign(majority)
    const control = { what: 'majority voting, 30 % colluder', value: (100 * controlWrong) / accepted }
    const what = `wrong results with 30 % of every kind and tasks of hours, ${assurance}`
    results.push({
      id: 'M-22',
      what,
      value: wrong,
      unit: '%',
      least,
      aim,
      better: 'lower',
      references: [],
      control,
    })
  }
  const small = planRun(seed, 'audited', Array(benchmarkSize(6, 3)).fill([]))
  const alone = await runCampaign({ ...small, cheaters: [] })
  for (const kind of benchmarkSize(KINDS, [])) {
    const run = { ...small, cheaters: small.cheaters.map(() => kind) }
    slowdowns.push((await compare(`only ${kind.join(' and ')}`, run, alone)).slowdown)
  }
  const few = await runCampaign({ ...small, cheaters: [], honest: Math.ceil(small.honest / 4) })
  results.push({
    ...{ id: 'M-22', what: 'duration with 30 % dishonest ÷ with the honest alone, worst kind', unit: '×' },
    ...{ value: Math.max(...slowdowns), least: 2, aim: 1.25, better: 'lower', references: [] },
    control: { what: 'a quarter of the honest', value: few.at / alone.at },
  })
  return results
}

function planRun(seed: number, assurance: AssuranceMode, cheaters: Run['cheaters']): Run {
  const honest = Math.round((cheaters.length * 7) / 3)
  return { seed, assurance, honest, cheaters, tasks: TASKS_PER_VOLUNTEER * (honest + cheaters.length) }
}

/** @throws Error if an invariant is violated, for example if an honest node is accused */
async function runCampaign(run: Run & { readonly referee?: boolean }): Promise<JobEnd> {
  const { seed, assurance, referee = true } = run
  const random = new SeededRandom(seed)
  const tasks = Array.from({ length: run.tasks }, (_, id) => {
    return { id, cpuTime: HOUR + random.below(3 * HOUR), memoryBytes: 256 * MIB, crashes: false }
  })
  const honest = Array.from({ length: run.honest }, () => ({ speed: 0.7 + 0.8 * random.unit() }))
  const cheaters = run.cheaters.map((cheats) => ({ speed: 1.5, cheats }))
  const { world, jobs } = await runScenario({
    seed,
    tick: 15 * MINUTE,
    jobs: [{ at: 0, tasks, timeLimit: 8 * HOUR, f: 1, assurance, referee }],
    volunteers: [...honest, ...cheaters].map((volunteer) => ({ ...volunteer, slots: 2, joinsAt: 0 })),
    faults: [],
    deadline: 30 * DAY,
  })
  const end = jobs[0]?.end
  if (world.violation || !end) throw new Error(`seed ${seed}: ${world.violation?.message}`)
  return end
}
