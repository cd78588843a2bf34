import { runScenario, type ScenarioOptions } from '../../packages/simulator/src/mesh/scenario.ts'
import { drawScenario } from './draw-scenario.ts'
import { loadReleasedWorker } from './released-worker.ts'

/** The share of campaigns that may have more wrong results than their bound, which has a confidence of 95 %. */
const ALPHA = 0.05
/** A correct bound fails the fuzzer by chance with about this probability. */
const FALSE_ALARM = 1e-5

export interface SeedResult {
  readonly seed: number
  readonly campaigns: number
  /** Campaigns with colluders whose bound is lower than their number of results, and those that exceeded it. */
  readonly bounded: number
  readonly overBound: number
  readonly violation: { readonly message: string; readonly events: readonly string[] } | undefined
  readonly eventLogHash: string
  readonly cpuTime: number
}

/** Draws the scenario of a seed, and runs the product's requester and workers through it. */
export async function runSeed(
  seed: number,
  options: Pick<ScenarioOptions, 'onEvent'> = {},
): Promise<SeedResult> {
  const createReleasedWorker = await loadReleasedWorker()
  const usage = process.cpuUsage()
  const scenario = drawScenario(seed)
  const { world, jobs } = await runScenario(scenario, { ...options, createReleasedWorker })
  const { user, system } = process.cpuUsage(usage)
  const bounds = jobs.flatMap(({ end }) => {
    const bound = end?.report.confidence
    const isTelling = bound && bound.wrongAtMost < bound.results - bound.refereed
    // Campaigns in which no lie could pass would dilute the test.
    return isTelling && scenario.profile === 'collusion' ? [end.wrong > bound.wrongAtMost] : []
  })
  return {
    seed,
    campaigns: jobs.length,
    bounded: bounds.length,
    overBound: bounds.filter(Boolean).length,
    violation: world.violation,
    eventLogHash: world.digest(),
    cpuTime: (user + system) / 1000,
  }
}

/** Whether so many campaigns have exceeded their bounds that the stated confidence must be false (a binomial test). */
export function isBoundRefuted(bounded: number, overBound: number): boolean {
  let logTerm = bounded * Math.log1p(-ALPHA)
  let fewer = 0
  for (let i = 0; i < overBound; i++) {
    fewer += Math.exp(logTerm)
    logTerm += Math.log(((bounded - i) / (i + 1)) * (ALPHA / (1 - ALPHA)))
  }
  return 1 - fewer < FALSE_ALARM
}
