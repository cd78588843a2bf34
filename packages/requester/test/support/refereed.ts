/** Helpers that drive the coordinator through a campaign with a referee. */
import type { CoordinatorConfig } from '../../src/coordinator/state/state.ts'
import { CoordinatorDriver, type Lease, outputDigestOf } from './coordinator-driver.ts'

/** How long a simulated task takes, in milliseconds. A much shorter time would look suspicious and trigger an audit. */
export const TASK_DURATION_MS = 5000
export const CORRECT_VOTE = { output: outputDigestOf('right'), trap: null, fuel: '5' }

export function createRefereedCampaign(
  nodes: string,
  config: Partial<CoordinatorConfig> = {},
  share = 0.03,
): CoordinatorDriver {
  const driver = new CoordinatorDriver({ referee: { secret: 'secret', share }, wallTime: 600_000, ...config })
  for (const node of nodes) driver.join(node)
  driver.sweep(3000)
  return driver
}

/** Returns a node's result: wrong for colluders, whose names are capital letters, and right for the others. */
function answerOf(node: string): string {
  return node === node.toUpperCase() ? 'wrong' : 'right'
}

/** Reveals every lease that was asked for. */
export function revealAll(driver: CoordinatorDriver, answer = answerOf): void {
  for (let asked = true; asked;) {
    const leases = [...driver.state.leases.values()].filter(({ stage }) => stage === 'asked')
    for (const { id, node, task } of leases) driver.reveal({ lease: id, node, task }, answer(node))
    asked = leases.length > 0
  }
}

export function commitAndReveal(
  driver: CoordinatorDriver,
  leases: readonly Lease[],
  resultOf = answerOf,
): void {
  driver.now += TASK_DURATION_MS
  for (const lease of leases) driver.commit(lease, resultOf(lease.node))
  revealAll(driver, resultOf)
}

export function finishRefereeRun(driver: CoordinatorDriver, cpuTime = 60_000): void {
  const { running } = driver.state.referee
  if (running === undefined) return
  const reference = { vote: CORRECT_VOTE, engine: 'v8' } as const
  driver.feed({ type: 'refereed', task: running.task, reference, cpuTime })
}

/** Runs the campaign to its end, restarting the coordinator in each round. */
export function runCampaignToEnd(driver: CoordinatorDriver, resultOf = answerOf, cpuTime = 100): void {
  for (let round = 0; round < 2000 && driver.state.phase === 'running'; round++) {
    commitAndReveal(driver, driver.assign(), resultOf)
    driver.restart()
    finishRefereeRun(driver, cpuTime)
    driver.sweep(1000)
  }
  if (driver.state.phase !== 'finished') throw new Error('the campaign did not finish')
}
