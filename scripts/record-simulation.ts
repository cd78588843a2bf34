/**
 * Records the README's animation: the window as it plays a real run of the design scenario. Needs Chromium, ImageMagick and a build.
 * Usage: npx node scripts/record-simulation.ts [FILE], where FILE is the output of `askee simulate --scenario design --live`.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { askee } from '../test/fixtures/askee.ts'
import { openChromium } from '../test/fixtures/browser/chromium.ts'
import { openDashboardPage } from '../test/fixtures/browser/window.ts'
import { AgentMeshFixture } from '../test/fixtures/mesh.ts'

const TARGET = 'docs/pictures/simulation.gif'
const CHAPTERS = /^(Consent|BFT voting|Gossip spreads the quarantine|Fragments)/
/** The images of a travelling message, and how long each is shown, in hundredths of a second. */
const TRAVEL = { images: 10, delay: 9 }
const READING_DELAY = 260

const [file] = process.argv.slice(2)
const events = file
  ? readFileSync(file, 'utf8')
  : (await askee(['simulate', '--scenario=design', '--live'])).stdout
if (/"passed":false/.test(events) || !events.includes('"report"'))
  throw new Error('the simulation did not pass')
const folder = mkdtempSync(join(tmpdir(), 'askee-recording-'))
const mesh = new AgentMeshFixture()
const browser = await openChromium()
try {
  const page = await openDashboardPage(await mesh.start('window'), browser, 'simulation', {
    viewport: { width: 1180, height: 800 },
  })
  await page.route('**/v1/simulations/design', (route) =>
    route.fulfill({ body: events.replace(/^.+$/gm, 'data: $&\n') }),
  )
  await page.click('button:text-is("Watch the mesh")')
  await page.click('button:text-is("Pause")')
  await page.waitForSelector('button:text-is("Save the report")')
  // On a busy machine, the player may advance before the pause.
  while (!(await page.isVisible('[data-step=consent][aria-current]')))
    await page.click('button:text-is("Back")')
  await page.evaluate('scrollTo(0, 0)')
  const images: string[] = []
  const capture = async (delay: number, progress = 1): Promise<void> => {
    await page.evaluate(`for (const one of document.getAnimations()) {
      one.pause()
      one.currentTime = one.effect.getTiming().duration * (one.animationName ? ${progress} : 1)
    }`)
    const path = join(folder, `${images.length}.png`)
    await page.screenshot({ path, clip: { x: 216, y: 8, width: 940, height: 750 } })
    images.push('-delay', `${delay}`, path)
  }
  const seen = new Set<string>()
  for (let isLast = false; !isLast;) {
    const title = (await page.textContent('h1')) ?? ''
    isLast =
      (await page.locator('[data-step=fragments][aria-current], .happening[data-type=step]').count()) === 2
    const caption = (await page.textContent('.happening')) ?? ''
    if (CHAPTERS.test(title) && !seen.has(caption)) {
      seen.add(caption)
      const isMoving = (await page.locator('.plane .packet').count()) > 0
      for (let i = 0; isMoving && i < TRAVEL.images; i++) await capture(TRAVEL.delay, i / TRAVEL.images)
      await capture(isMoving || caption.length < 50 ? READING_DELAY / 2 : READING_DELAY)
    }
    await page.evaluate(
      `[...document.querySelectorAll('button')].find((one) => one.textContent === 'Next').click()`,
    )
  }
  // Few colors and no dithering, so that only what moves differs between two images.
  execFileSync('convert', [
    '-limit',
    'thread',
    '1',
    ...images,
    '+dither',
    '-depth',
    '4',
    '-layers',
    'optimize',
    TARGET,
  ])
} finally {
  await browser.close()
  await mesh.stop()
  rmSync(folder, { recursive: true })
}
