/** `npx node test/bench/crowd-released.ts`: the CPU time of this requester and that of 0.4.0, each with 150 volunteers, side by side. */
import assert from 'node:assert/strict'
import { buildReleasedVersion, RECENT_RELEASES } from '../e2e/released.ts'
import { CrowdRun } from './crowd-run.ts'

/** Ten replicas a second. */
const CROWD = { count: 150, taskSeconds: 15, kind: 'light', path: 'direct' } as const
const SECONDS = 120
/** Enough for ten minutes, so that neither job ends during the measurement. */
const TASKS = 3000
const MAX_RATIO = 1.15

const log = (line: string): void => void process.stdout.write(`${line}\n`)

async function startJob(run: CrowdRun): Promise<void> {
  await run.start()
  // The command ends with its agent.
  run.sweep('results', TASKS).catch(() => undefined)
  await run.until(({ volunteers }) => volunteers === CROWD.count)
}

/** Returns the requester's CPU time for each busy slot, so that idle volunteers are no advantage. */
async function measureCost(name: string, run: CrowdRun): Promise<number> {
  const { busy, requester } = await run.measure(SECONDS)
  log(
    `${name}: ${requester.cpu.toFixed(1)} % of a core, ${requester.memory.toFixed(0)} MB, ${busy.toFixed(1)} % of slots busy`,
  )
  return requester.cpu / busy
}

const released = buildReleasedVersion(RECENT_RELEASES['0.4.0'])
const current = new CrowdRun(CROWD, log)
const reference = new CrowdRun({ ...CROWD, command: released.main }, log)
try {
  await Promise.all([startJob(current), startJob(reference)])
  const [cost, before] = await Promise.all([
    measureCost('this version', current),
    measureCost('0.4.0', reference),
  ])
  log(`${(cost / before).toFixed(2)} times the CPU time of 0.4.0`)
  assert(cost <= MAX_RATIO * before, `expected at most ${MAX_RATIO} times`)
} finally {
  await Promise.all([current.stop(), reference.stop()])
  released.remove()
}
