import { benchmarkSize, IS_SMOKE_RUN } from '@askee/core/testing'
import { SimulatedInternet } from '../fixtures/internet/internet.ts'
import { buildReleasedVersion, RECENT_RELEASES, releasedVersionSkipReason } from '../fixtures/released.ts'
import { CrowdRun } from './crowd-run.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const LAST_RELEASE = '0.6.0'
/** Ten replicas a second. */
const CROWD = {
  count: benchmarkSize(150, 3),
  taskSeconds: benchmarkSize(15, 1),
  kind: 'light',
  path: 'direct',
} as const
const SECONDS = benchmarkSize(120, 2)
const CONTROL_SECONDS = benchmarkSize(30, 4)
const CONTROL_CLIENTS = 16
/** Enough for ten minutes, so that neither job ends during the measurement. */
const TASKS = benchmarkSize(3000, 100)

/**
 * M-24: the CPU time of this requester, divided by that of the last release. The two run side by side, because one build
 * varies more from day to day than the versions differ. A smoke run compares this version with itself.
 */
export async function measureCrowdCpu(log: ProgressLogger): Promise<BenchmarkResult | null> {
  const skipReason = SimulatedInternet.skipReason() ?? releasedVersionSkipReason()
  if (skipReason !== undefined) {
    log(`M-24 is skipped: ${skipReason}`)
    return null
  }
  log(`M-24: this version beside ${LAST_RELEASE}, with ${CROWD.count} volunteers each …`)
  const released = IS_SMOKE_RUN ? undefined : buildReleasedVersion(RECENT_RELEASES[LAST_RELEASE])
  const current = new CrowdRun(CROWD, log)
  const reference = new CrowdRun(released ? { ...CROWD, command: released.main } : CROWD, log)
  const compare = async (seconds: number): Promise<number> => {
    const [cost, before] = await Promise.all([
      measureCost(log, 'this version', current, seconds),
      measureCost(log, LAST_RELEASE, reference, seconds),
    ])
    return cost / before
  }
  try {
    await Promise.all([startJob(current), startJob(reference)])
    const value = await compare(SECONDS)
    log('M-24: control …')
    const polls = Array.from({ length: CONTROL_CLIENTS }, () => current.pollStatus(CONTROL_SECONDS))
    const [control] = await Promise.all([compare(CONTROL_SECONDS), ...polls])
    return {
      id: 'M-24',
      what: `requester's CPU time ÷ that of ${LAST_RELEASE}, with ${CROWD.count} volunteers each`,
      value,
      unit: '×',
      least: 1.15,
      aim: 0.5,
      better: 'lower',
      references: [],
      control: { what: 'status requested without a pause', value: control },
    }
  } finally {
    await Promise.all([current.stop(), reference.stop()])
  }
}

async function startJob(run: CrowdRun): Promise<void> {
  await run.start()
  // The command ends with its agent.
  run.sweep('results', TASKS).catch(() => undefined)
  await run.until(({ volunteers }) => volunteers === CROWD.count)
}

/** Returns the requester's CPU time for each busy slot, so that idle volunteers are no advantage. */
async function measureCost(
  log: ProgressLogger,
  name: string,
  run: CrowdRun,
  seconds: number,
): Promise<number> {
  const { busy, requester } = await run.measure(seconds)
  log(
    `  ${name}: ${requester.cpu.toFixed(1)} % of a core, ${requester.memory.toFixed(0)} MB, ${busy.toFixed(1)} % of slots busy`,
  )
  return requester.cpu / busy
}
