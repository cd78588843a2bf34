import { runScenario, type ScenarioOptions } from '../../packages/simulator/src/mesh/scenario.ts'
import { type BoundSample, sampleBound } from './bound-check.ts'
import { type Cost, findExcess, measureCost } from './cost.ts'
import { drawRun } from './draw-run.ts'

export interface SeedResult {
  readonly seed: number
  readonly campaigns: number
  readonly bound: BoundSample | undefined
  readonly violation: { readonly message: string; readonly events: readonly string[] } | undefined
  /** Undefined if the run ended with a violation. */
  readonly cost: Cost | undefined
  readonly eventLogHash: string
  readonly cpuTime: number
}

/** Draws the scenario of a seed, and runs the product's requester and workers through it. */
export async function runSeed(seed: number, options: ScenarioOptions = {}): Promise<SeedResult> {
  const usage = process.cpuUsage()
  const scenario = drawRun(seed)
  const result = await runScenario(scenario, options)
  const { world, jobs } = result
  const cost = world.violation ? undefined : measureCost(scenario, result)
  const excess = cost && findExcess(cost)
  if (excess) world.violated(excess)
  const { user, system } = process.cpuUsage(usage)
  return {
    seed,
    campaigns: jobs.length,
    bound: scenario.profile === 'collusion' ? sampleBound(result) : undefined,
    violation: world.violation,
    cost,
    eventLogHash: world.digest(),
    cpuTime: (user + system) / 1000,
  }
}
