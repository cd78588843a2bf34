/** A volunteer's screens show what the agent does, and Help leads to the window's own controls. */
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { HOUR } from '@askee/core/units'
import { compileWatText } from '@askee/sandbox/testing'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import {
  findProblemsInAllLooks,
  openDashboardPage,
  releaseBrowserWindows,
  saveScreenshot,
} from '../../fixtures/browser/window.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'

const mesh = new AgentMeshFixture()
let browser: Browser
let project: InProcessAgent
let volunteer: InProcessAgent

/** Searches Help, and returns the text of the first result's page from that section on. */
async function askHelp(page: Page, words: string): Promise<string> {
  await page.evaluate(`location.hash = 'help/${encodeURIComponent(`?${words}`)}'`)
  const first = page.locator('.manual-results a').first()
  const heading = await first.innerText()
  await first.click()
  await page.getByRole('heading', { name: heading, exact: true }).waitFor()
  const text = await page.innerText('main')
  return text.slice(text.lastIndexOf(`\n${heading}\n`)).slice(0, 500)
}

async function submit(module: Uint8Array, inputs: readonly Uint8Array[]) {
  const { client } = project
  return client.submit({
    purpose: TEST_CONSENT_PURPOSE,
    kind: 'scientific-compute',
    module: await client.putBlock(module),
    inputs: await Promise.all(inputs.map((input) => client.putBlock(input))),
    resources: { fuel: '9000000000000000000', memoryBytes: 65_536, outputBytes: 16, wallTimeMs: 600_000 },
    f: 0,
    deadlineMs: 600_000,
    minReputation: 0,
  })
}

describe.skipIf(!isChromiumInstalled)('a volunteer’s screens', () => {
  beforeAll(async () => {
    project = await mesh.host('project')
    volunteer = await mesh.host('volunteer', project.addresses, { slots: 1 })
    await grantTestConsent(volunteer, project, { lifetimeMs: 2000 * HOUR })
    browser = await openChromium()
  })
  afterEach(async () => {
    await releaseBrowserWindows(browser)
    await volunteer.client.setRules({ text: 'away: full' })
  })
  afterAll(async () => {
    await browser?.close()
    await mesh.stop()
  })

  it('GOV-3 allow work at night, when the volunteer follows Help', async () => {
    const page = await openDashboardPage(volunteer, browser)
    expect(await askHelp(page, 'only at night')).toMatch(/Rules > Hours, choose Nights.* Save/)
    await page.click('nav >> text=Rules')
    expect(await page.getByLabel('Any time').isChecked()).toBe(true)
    await page.getByLabel('Nights (22:00–6:00)').check()
    expect(await page.innerText('.week-key')).toMatch(/May work\s+Does not work/)
    await page.click('button:text-is("Save")')
    await page.waitForSelector('text=These rules apply now.')
    expect((await volunteer.client.rules()).text).toMatch(/^Monday-Sunday: 22:00-6:00\n/)
    expect(await page.getByLabel('Nights (22:00–6:00)').isChecked()).toBe(true)
    await page.getByLabel('Nights and weekends').check()
    await page.waitForSelector('h1:has-text("88 hours a week")')
    expect(await findProblemsInAllLooks(page, 'hours-preset')).toEqual([])
    await page.click('[aria-label="Mon 12:00"]')
    await page.waitForSelector('h1:has-text("89 hours a week")')
    expect(await page.locator('.presets :checked').count()).toBe(0)
    await page.click('text=Discard')
  })

  it('GOV-4 give the hours as the reason in German', async () => {
    await volunteer.client.setRules({ text: 'daily: never' })
    const page = await openDashboardPage(volunteer, browser, 'why', { locale: 'de-DE' })
    await page.waitForSelector('li:has-text("außerhalb der Zeiten, die Sie erlauben")')
    await saveScreenshot(page, 'hours-german')
  })

  it('GOV-4 forecast no work during a pause, to which Help leads', async () => {
    const page = await openDashboardPage(volunteer, browser)
    expect(await askHelp(page, 'how do I pause')).toContain('Choose Pause under Now')
    await page.evaluate("location.hash = 'why'")
    await page.waitForSelector('text=24 h 00 min of work allowed')
    await page.selectOption('#pause', { index: 4 })
    await page.click('button:text-is("Pause")')
    await page.waitForSelector('text=/^0 \\w+ of work allowed/')
    await volunteer.client.resumeWork()
  })

  it('GOV-4 forecast no work before next month at the traffic limit, to which Help leads', async () => {
    const module = await compileWatText('(module (memory (export "memory") 1 1) (func (export "run")))')
    await submit(module, [randomBytes(2e6)])
    await waitForCondition('the task', async () => (await volunteer.client.status()).worker.completed === 1)
    const page = await openDashboardPage(volunteer, browser)
    const label = 'It stops when a month’s traffic reaches'
    expect(await askHelp(page, 'limit traffic')).toMatch(new RegExp(`Rules > More rules.*${label}`))
    await page.evaluate("location.hash = 'rules/traffic'")
    await page.getByLabel(label).waitFor()

    await volunteer.client.setRules({ text: 'traffic: 1 MB' })
    const [cap] = (await volunteer.client.state()).reasons
    const [first] = (await volunteer.client.forecast()).stretches
    expect(first).toMatchObject({ reasons: ['rules/traffic-cap'] })
    expect(first?.to).toBe(Math.min(cap!.until!, first!.from + 24 * HOUR))
    await page.evaluate("location.hash = 'why'")
    await page.waitForSelector('.tape .wait')
    await saveScreenshot(page, 'traffic-limit')
  })

  it('CON-6 name the purpose of each consent, if a project has several', async () => {
    await grantTestConsent(volunteer, project, { purpose: 'Count fish.', lifetimeMs: 1000 * HOUR })
    const { link } = await project.client.createInvitation({
      name: 'Reef Atlas',
      purpose: 'Map kelp.',
      kinds: ['scientific-compute'],
    })
    const { id } = await volunteer.client.join(link)
    const choices = { lifetimeMs: 1000 }
    await volunteer.client.agree(id, (await volunteer.client.review(id, choices)).textDigest)
    await waitForCondition('the expiry', async () =>
      (await volunteer.client.expiringConsents()).some((consent) => consent.id === id && !consent.live),
    )
    const page = await openDashboardPage(volunteer, browser)
    await page.waitForSelector('.notice:has-text("“Map kelp.”")')
    await expect
      .poll(() => page.locator('.consent-controls a').allInnerTexts())
      .toEqual([
        expect.stringContaining(`“${TEST_CONSENT_PURPOSE}” · Allowed until`),
        expect.stringContaining('“Count fish.” · Allowed until'),
      ])
    expect(await findProblemsInAllLooks(page, 'two-purposes')).toEqual([])
  })

  it('CON-5 count only the running task as stopped, and not those that waited', async () => {
    const modules = await compileModules(['endless'])
    onTestFinished(modules.remove)
    await submit(
      readFileSync(modules.path('endless')),
      Array.from({ length: 6 }, () => randomBytes(100)),
    )
    await waitForCondition('a task that runs and one that waits', async () => {
      const states = (await volunteer.client.status()).worker.leases.map(({ state }) => state)
      return states.includes('running') && states.some((state) => state === 'queued' || state === 'fetching')
    })
    const page = await openDashboardPage(volunteer, browser)
    await page.click('main button:text-is("End")')
    await page.waitForSelector('main h1:has-text("You ended the consent")')
    expect(await page.textContent('main')).toContain('1 task stopped, and its data is deleted.')
  })
})
