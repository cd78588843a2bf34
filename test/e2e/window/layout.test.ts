import { join } from 'node:path'
import { CORE_STEP_COUNT, DESIGN_STEPS } from '@askee/client'
import { chooseCaseCount } from '@askee/core/testing'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { LANGUAGES } from '../../../apps/dashboard/src/i18n/languages.ts'
import { runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import {
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import { findHiddenText } from '../../fixtures/browser/hidden-text.ts'
import { openScriptedSimulation, showFinding } from '../../fixtures/browser/scripted-simulation.ts'
import {
  DASHBOARD_SCREENS,
  openDashboardPage,
  releaseBrowserWindows,
  saveScreenshot,
} from '../../fixtures/browser/window.ts'
import { submitLongCampaign } from '../../fixtures/desktop/campaign.ts'
import { AgentMeshFixture, type InProcessAgent } from '../../fixtures/mesh.ts'
import { runWindowJob } from '../../fixtures/window-job.ts'

const WINDOW_SIZES = [
  { width: 390, height: 800 },
  { width: 800, height: 600 },
  { width: 1100, height: 720 },
]
const TRAY_SIZES = [{ width: 440, height: 660 }]
const PURPOSE = 'Count corals in photographs of reefs'
const SITE = 'https://lab.example/'

/** Defines `untilLoaded`, which resolves once the page has drawn three frames without a request. */
const TRACK_REQUESTS = `{
  const original = fetch
  let pending = 0
  globalThis.fetch = (...args) => (pending++, original(...args).finally(() => pending--))
  globalThis.untilLoaded = async () => {
    for (let quiet = 0; quiet < 3; quiet = pending > 0 ? 0 : quiet + 1) await new Promise(requestAnimationFrame)
  }
}`

const mesh = new AgentMeshFixture()
const site = join(mesh.directory, 'site')
let browser: Browser
let project: InProcessAgent
let tours: readonly (readonly [role: string, agent: InProcessAgent, screens: readonly string[]])[]

async function expectAllTextVisible(page: Page, name: string, sizes = WINDOW_SIZES): Promise<void> {
  await page.evaluate('untilLoaded()')
  await page.evaluate("for (const one of document.querySelectorAll('details')) one.open = true")
  // A fold loads its content when it opens.
  await page.evaluate('untilLoaded()')
  for (const size of sizes) {
    await page.setViewportSize(size)
    expect.soft(await findHiddenText(page), `${name} at ${size.width} px`).toEqual([])
    await saveScreenshot(page, `layout-${name}-${size.width}`)
  }
}

describe.skipIf(!isChromiumInstalled)('the layout (needs Chromium at /usr/bin/chromium)', () => {
  beforeAll(async () => {
    browser = await openChromium()
    project = await mesh.host('project')
    const [volunteer, newcomer] = await Promise.all([mesh.host('volunteer'), mesh.host('newcomer')])
    const terms = ['--name', 'Reef Atlas', '--purpose', PURPOSE, '--kinds', 'scientific-compute']
    const options = ['--data', join(mesh.directory, 'project'), '--page', site, '--url', SITE, '--json']
    const { link } = JSON.parse(
      (await runAskeeInReusedProcess(['invite', 'create', ...terms, ...options])).stdout,
    )
    const [{ id: granted }, { id: asked }] = await Promise.all([
      volunteer.client.join(link),
      newcomer.client.join(link),
    ])
    await volunteer.client.agree(granted, (await volunteer.client.review(granted, {})).textDigest)
    const { job, campaign } = await runWindowJob(project.client, PURPOSE)
    const ofProject = ['new-job', 'campaigns', 'volunteers', 'invite', 'project']
    const ofVolunteer = DASHBOARD_SCREENS.filter((screen) => !ofProject.includes(screen))
    tours = [
      [
        'newcomer',
        newcomer,
        ['now', `consent/${asked}`, `prompt/${asked}`, 'prompt/no-code', 'prompt/no-screen'],
      ],
      ['volunteer', volunteer, [...ofVolunteer, 'help', `consent/${granted}`, `prompt/${granted}`]],
      [
        'project',
        project,
        [
          'now',
          ...ofProject,
          `job/${job}`,
          `campaign/${campaign}`,
          `record/${campaign}`,
          `volunteer/${volunteer.node}`,
        ],
      ],
    ]
  })
  afterEach(() => releaseBrowserWindows(browser))
  afterAll(async () => {
    await browser?.close()
    await mesh.stop()
  })

  // German has the longest words.
  const locales = chooseCaseCount(['en', 'de'], Object.keys(LANGUAGES))
  it.each(locales)('DSK-5 cuts off or covers no text on any screen in %s', async (locale) => {
    const page = await browser.newPage({ locale, reducedMotion: 'reduce' })
    page.setDefaultTimeout(60_000)
    await page.addInitScript(TRACK_REQUESTS)
    for (const [role, { client }, screens] of tours) {
      await page.goto((await client.openWindow()).url)
      await page.waitForSelector('.screen h1')
      for (const screen of screens) {
        const [name] = screen.split('/')
        await page.evaluate(`location.hash = '${screen}'; untilLoaded()`)
        await page.waitForSelector(name === 'prompt' ? '.prompt h1' : `[data-screen="${name}"] h1`)
        const label = `${locale}-${role}-${screen.replace(/\/(?!no-).*/, '').replace('/', '-')}`
        await expectAllTextVisible(page, label, name === 'prompt' ? TRAY_SIZES : WINDOW_SIZES)
      }
    }
    await openScriptedSimulation(page)
    await showFinding(page, 'sandbox')
    await expectAllTextVisible(page, `${locale}-player`)
    await page.click('.transport :nth-child(5)')
    await page.waitForSelector('.actions')
    await expectAllTextVisible(page, `${locale}-playground`)

    await page.route('**', (route) =>
      route.fulfill({ path: join(site, route.request().url().slice(SITE.length) || 'index.html') }),
    )
    await page.goto(SITE)
    await page.waitForSelector('.terms')
    await expectAllTextVisible(page, `${locale}-invitation`)
  })

  it('DSH-1 gives a volunteer seven menu entries, whose tabs lead to all other screens', async () => {
    const [, volunteer, screens] = tours[1]!
    const page = await openDashboardPage(volunteer, browser)
    const linksIn = (selector: string): Promise<string[]> =>
      page.evaluate(`[...document.querySelectorAll('${selector} a')].map(({ hash }) => hash.slice(1))`)
    const reached = await linksIn('#screens')
    expect(reached).toHaveLength(7)
    await page.evaluate("location.hash = 'audit'")
    await page.waitForSelector('.log td:has-text("Reef Atlas")')
    expect(await page.textContent('#screens [aria-current]')).toBe('Diagnostics')
    reached.push(...(await linksIn('.tabs')))
    expect(reached).toEqual(expect.arrayContaining(screens.filter((one) => !/\/|pair|practice/.test(one))))
  })

  it('DSH-1 shows a researcher its jobs and its computers by name, and says when a job has stalled', async () => {
    const [, volunteer] = tours[1]!
    await project.client.changeVolunteer(volunteer.node, { label: 'Lab PC' })
    const page = await openDashboardPage(project, browser)
    await page.waitForSelector('.computers >> text=Lab PC')
    await page.waitForSelector('.tasks >> text=prefix.wasm')
    expect(await findAccessibilityViolations(page)).toEqual([])
    await volunteer.client.pause({ until: 'resumed' })
    const id = await submitLongCampaign(project, PURPOSE, 1)
    await page.reload()
    await page.waitForSelector(`h1:has-text("“${PURPOSE}” is waiting:")`)
    await project.client.cancelCampaign(id, 'a test')
    await page.waitForSelector('h1:has-text("1 computer has offered")')
  })

  it('SIM-4 shows a missing launcher as not checked, and how to get one', async () => {
    const page = await openDashboardPage(project, browser)
    await openScriptedSimulation(page)
    await showFinding(page, 'idle')
    expect(await page.getAttribute('.happening use', 'href')).toBe('#confirmed')
    await showFinding(page, 'sandbox')
    expect(await page.getAttribute('.happening use', 'href')).toBe('#caution')
    expect(await page.textContent('.chapter')).toMatch(/^The launcher was not checked\..*install Rust/)
  })

  it('SIM-5 draws a picture for each core step, shows no reputation for the liar, and skips the other steps', async () => {
    const page = await openDashboardPage(project, browser)
    await openScriptedSimulation(page)
    const pictures = new Set<string | null>()
    for (const step of DESIGN_STEPS.slice(0, CORE_STEP_COUNT)) {
      await showFinding(page, step)
      pictures.add(await page.textContent('.stage > div'))
    }
    expect(pictures.size).toBe(CORE_STEP_COUNT)
    expect(await page.textContent('.plane li[data-shape=quarantined] p')).not.toMatch(/\d/)
    expect(await page.isVisible('[data-step=sentinel]')).toBe(false)
    await page.click('button:text-is("Next")')
    expect(await page.textContent('h1')).toBe('Your turn.')
  })

  it('DSK-6 the check finds each way to hide text, and accepts text that scrolls', async () => {
    const page = await browser.newPage()
    await page.setContent(`<!doctype html>
      <p style="margin-left: -20px">outside</p>
      <p style="width: 20px; overflow: hidden">narrow</p>
      <p style="height: 20px; overflow: hidden"><br>low</p>
      <p><i style="position: absolute; width: 40px; height: 20px; background: red; pointer-events: none"></i>painted</p>
      <p><b style="position: absolute">above</b>below</p>
      <select style="width: 30px"><option>a long option</select>
      <p style="margin-top: 200vh; height: 30px; overflow: auto"><br><br><br>scrolls</p>`)
    expect(await findHiddenText(page)).toEqual([
      '"outside" is cut off by the window',
      '"narrow" is cut off by p',
      '"low" is cut off by p',
      '"painted" is covered by i',
      '"below" is covered by b',
      '"a long option" is cut off by select',
    ])
  })
})
