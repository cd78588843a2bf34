/**
 * Records the README's animation of a real job, as one of its three volunteers sees it, and the manual's picture of its timeline.
 * The agents have default options, and their users choose to work at once. Needs Chromium, ImageMagick and a build.
 * Usage: npx node scripts/record-job.ts
 */
import { type ChildProcess, execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ControlClient, createControlClient } from '@askee/client'
import { HOUR } from '@askee/core/units'
import { loadModule } from '@askee/workloads'
import { startAskee } from '../test/fixtures/askee.ts'
import { openChromium } from '../test/fixtures/browser/chromium.ts'
import { openDashboardPage } from '../test/fixtures/browser/window.ts'
import { waitForCondition } from '../test/fixtures/mesh.ts'

const TARGET = 'docs/pictures/job.gif'
const TIMELINE = 'docs/pictures/timeline.png'
const TASKS = 48
const NUMBERS_PER_TASK = 50_000_000n
const WORK = { purpose: 'Counting the primes below 2.4 billion', kind: 'scientific-compute' } as const
/** How long an image is shown, in hundredths of a second. */
const DELAY = { step: 40, end: 400 }

const folder = mkdtempSync(join(tmpdir(), 'askee-recording-'))
const agents: ChildProcess[] = []

async function startAgent(name: string): Promise<ControlClient> {
  const agent = startAskee(['agent', '--data', join(folder, name), '--lifeline', '--json'])
  agents.push(agent)
  const [line] = await once(agent.stdout!, 'data')
  const { socket } = JSON.parse(`${line}`)
  if (socket === undefined) throw new Error(`${name} did not start: ${line}`)
  return createControlClient(socket)
}

async function startVolunteer(name: string, link: string): Promise<ControlClient> {
  const client = await startAgent(name)
  const { id } = await client.join(link)
  await client.agree(id, (await client.review(id, {})).textDigest)
  await client.runAnyway({ forMs: HOUR })
  return client
}

async function startJob(project: ControlClient): Promise<string> {
  const { id } = await project.createJob()
  await project.addJobFile(id, 'program', 'primes.wasm', new Blob([Buffer.from(await loadModule('primes'))]))
  for (let task = 0n; task < TASKS; task++) {
    const range = BigUint64Array.of(task * NUMBERS_PER_TASK, (task + 1n) * NUMBERS_PER_TASK)
    await project.addJobFile(id, 'inputs', `range-${task}`, new Blob([range]))
  }
  await project.startJob(id, { ...WORK, args: [], f: 1 })
  return id
}

async function captureTimeline(project: ControlClient, job: string): Promise<void> {
  const page = await openDashboardPage({ client: project }, browser, `job/${job}`)
  await page.waitForSelector('button:text-is("Delete the job")')
  await page.click('summary:has-text("Timeline")')
  await page.waitForSelector('.job-timeline .lane svg')
  const path = join(folder, 'timeline.png')
  await page.locator('details:has(.job-timeline)').screenshot({ path })
  execFileSync('convert', [path, '-bordercolor', 'white', '-border', '16', '-strip', TIMELINE])
}

const browser = await openChromium()
try {
  const project = await startAgent('project')
  const { link } = await project.createInvitation({
    name: 'Our lab',
    purpose: WORK.purpose,
    kinds: [WORK.kind],
  })
  const [client] = await Promise.all([
    startVolunteer('first', link),
    startVolunteer('second', link),
    startVolunteer('third', link),
  ])
  const page = await openDashboardPage({ client }, browser, 'now', {
    viewport: { width: 1080, height: 760 },
    reducedMotion: 'reduce',
  })
  const job = await startJob(project)
  // The first image is the one that a still preview shows.
  await page.waitForSelector('h1:has-text("is helping")')
  const images: string[] = []
  let last: string | null = null
  await waitForCondition('the job', async () => {
    const text = await page.textContent('.helped-job')
    const isLast = text?.includes(`${TASKS} of ${TASKS}`) === true && !/awaiting|running/.test(text)
    if (text !== last && text?.includes(`of ${TASKS}`)) {
      const path = join(folder, `${images.length}.png`)
      await page.screenshot({ path, clip: { x: 216, y: 24, width: 840, height: 670 } })
      images.push('-delay', `${isLast ? DELAY.end : DELAY.step}`, path)
    }
    last = text
    return isLast
  })
  // Few colors and no dithering, so that only what moves differs between two images.
  const options = ['+dither', '-depth', '4', '-layers', 'optimize']
  execFileSync('convert', ['-limit', 'thread', '1', ...images, ...options, TARGET])
  await captureTimeline(project, job)
} finally {
  await browser.close()
  await Promise.all(agents.map((agent) => agent.kill() && once(agent, 'exit')))
  rmSync(folder, { recursive: true })
}
