import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { openTestDisplay, type TestDisplay } from '@askee/freezer/testing'
import { type Household, withHousehold } from './household.ts'
import { DIRECTIONS, type Line, type LineSettings } from './line.ts'
import { MB, type Path, type Project, withProject } from './project.ts'

const SIZE = 10 * MB
const MIN_SHARE_PERCENT = 95
/** A download does not notice an upload on every line, so Askee's own traffic has a limit too: 5 % of the slowest uplink. */
const MAX_OWN_KBPS = 50
/** Time for queues to drain, and then for counting Askee's own traffic. */
const SETTLING_MS = 5000
const SAMPLE_SECONDS = 15
const LOSSY_SAMPLE_SECONDS = 60

/** Checks that the household's download keeps its speed when the user returns or pauses, during a transfer in each direction. */
export async function checkYielding(settings: LineSettings, path: Path): Promise<string> {
  const display = await openTestDisplay()
  return withProject({ line: settings, path, display: display.name }, (project) =>
    withHousehold(project.agents.net, (household) =>
      compareDownloads(project, display, createSpeedTest(household, project.line, settings)),
    ),
  ).finally(() => display.close())
}

/**
 * Returns a function that measures a download in Mbit/s. Each download meets the same stalls and losses, because their timing
 * would otherwise change its speed by more than the limit.
 */
function createSpeedTest(
  household: Household,
  line: Line,
  { every, loss }: LineSettings,
): () => Promise<number> {
  return async () => {
    if (every !== undefined) await sleep(every * 1000 - (performance.now() % (every * 1000)))
    line.setPeriodicLoss(true)
    const seconds = every ?? (loss === undefined ? SAMPLE_SECONDS : LOSSY_SAMPLE_SECONDS)
    return household('rate', seconds).finally(() => line.setPeriodicLoss(false))
  }
}

async function compareDownloads(
  { line, submit, volunteer, marks }: Project,
  display: TestDisplay,
  testSpeed: () => Promise<number>,
): Promise<string> {
  const samples: { name: string; mbps: number; ownKbps: number }[] = []
  const job = await submit({ down: SIZE, up: SIZE })
  for (const direction of DIRECTIONS) {
    const sample = async (state: string): Promise<void> => {
      await sleep(SETTLING_MS)
      const bytes = line.startCounting()
      await sleep(SETTLING_MS)
      const ownKbps = (8 * bytes()[direction]) / SETTLING_MS
      samples.push({ name: `${direction}/${state}`, ownKbps, mbps: await testSpeed() })
      await sleep(SETTLING_MS)
    }
    // After a sample, this also shows that the transfer had not ended.
    const flowing = (): Promise<void> => job.moved(direction, job.bytes()[direction] + 1.5 * MB)
    await flowing()
    const mouse = setInterval(() => void display.touch(), 200)
    await sample('present').finally(() => clearInterval(mouse))
    await flowing()
    await volunteer().client.pause({ until: 'resumed' })
    await sample('paused')
    await volunteer().client.resumeWork()
    await flowing()
  }
  await job.finished()
  assert.deepEqual(await marks(), [])
  await volunteer().kill()
  const alone = await testSpeed()
  const results = samples.map((one) => ({ ...one, percent: (100 * one.mbps) / alone }))
  const figures = [
    `${alone.toFixed(1)} Mbit/s without Askee`,
    ...results.map((one) => `${one.name} ${one.percent.toFixed(1)} % (${one.ownKbps.toFixed(0)} kbit/s)`),
  ].join(', ')
  assert(
    results.every(({ percent, ownKbps }) => percent >= MIN_SHARE_PERCENT && ownKbps <= MAX_OWN_KBPS),
    figures,
  )
  return figures
}
