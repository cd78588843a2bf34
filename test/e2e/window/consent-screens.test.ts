/** A volunteer's screens from the terms to the farewell. */
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { collectPageErrors, isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { paintPhoto } from '../../fixtures/browser/photo.ts'
import { findProblemsInAllLooks, openDashboardPage, saveScreenshot } from '../../fixtures/browser/window.ts'
import {
  AgentMeshFixture,
  type InProcessAgent,
  submitPrimesCampaign,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
let browser: Browser
let project: InProcessAgent
let volunteer: InProcessAgent
let page: Page
let complaints: string[]

const button = (name: string, on = page) => on.getByRole('button', { name, exact: true })

async function simulateLaptop(on: Page): Promise<void> {
  const laptop = { ...(await volunteer.client.hardware()), hasBattery: true }
  await on.route('**/v1/hardware', (route) => route.fulfill({ json: laptop }))
}

async function expectAnswersInSight(on: Page, width: number, height: number): Promise<void> {
  await on.setViewportSize({ width, height })
  const controls = {
    Agree: button('Agree', on),
    Decline: button('Decline', on),
    battery: on.getByLabel('on battery'),
  }
  for (const [name, control] of Object.entries(controls)) {
    const box = await control.boundingBox()
    const label = `${name} at ${width} by ${height}`
    expect(box!.y + box!.height, label).toBeLessThanOrEqual(height)
    const topmost = `document.elementFromPoint(${box!.x + box!.width / 2}, ${box!.y + box!.height / 2}).tagName`
    expect(await on.evaluate(topmost), label).toMatch(/BUTTON|INPUT/)
  }
}

describe.skipIf(!isChromiumInstalled)('a consent in the window', () => {
  beforeAll(async () => {
    project = await mesh.host('project')
    volunteer = await mesh.host('volunteer', project.addresses)
    browser = await openChromium()
    const { buffer } = await paintPhoto(await browser.newPage(), 0.25)
    await project.client.setProfile({
      about: 'We map how reefs recover after heat waves.\n'.repeat(8).trim(),
      picture: buffer.toString('base64'),
    })
    page = await openDashboardPage(volunteer, browser, 'now', {})
    complaints = collectPageErrors(page)
    await simulateLaptop(page)
  })
  afterAll(async () => {
    await browser.close()
    await mesh.stop()
  })

  it('DIS-6 has Agree, Decline and the battery switch in sight at every size, below a picture and a long description', async () => {
    const { link } = await project.client.createInvitation({
      name: 'Reef Atlas',
      purpose: TEST_CONSENT_PURPOSE,
      kinds: ['scientific-compute'],
    })
    const { id } = await volunteer.client.join(link)
    await volunteer.client.invitationProfile(id, { mayConnect: true })
    await page.evaluate(`location.hash = 'consent/${id}'`)
    for (const part of ['.face img', '.essentials', 'text=on battery']) await page.waitForSelector(part)
    await expectAnswersInSight(page, 390, 700)
    await expectAnswersInSight(page, 800, 600)
    await expectAnswersInSight(page, 1080, 730)
    expect(await findProblemsInAllLooks(page, 'terms-laptop')).toEqual([])

    const prompt = await openDashboardPage(volunteer, browser, `prompt/${id}`, {})
    await simulateLaptop(prompt)
    await prompt.reload()
    await expectAnswersInSight(prompt, 440, 480)
    await saveScreenshot(prompt, 'prompt-laptop')
    await prompt.context().close()
  })

  it('DIS-6 shows that a laptop works on battery, and turns that off on agreeing', async () => {
    await page.getByLabel('Also work on battery, down to 30 %').uncheck()
    expect(await volunteer.client.rules()).toMatchObject({ pluggedInOnly: false })
    await button('Agree').click()
    await page.waitForSelector('[data-screen=now]')
    expect(await volunteer.client.rules()).toMatchObject({ pluggedInOnly: true })
  })

  it('DIS-6 shows until when "Work now" overrides the rules, and ends it', async () => {
    await volunteer.client.runAnyway({ forMs: 1_800_000 })
    await page.waitForSelector('p:has-text("Askee may work even while you use this computer")')
    await saveScreenshot(page, 'work-now')
    await button('Keep to the rules').click()
    await page.waitForSelector('text=Askee may work even while', { state: 'detached' })
  })

  it('DIS-6 keeps the totals of a project wide enough to read at 800 by 600 in German', async () => {
    await submitPrimesCampaign(project, { tasks: 2 })
    const german = await openDashboardPage(volunteer, browser, 'now', {
      locale: 'de-DE',
      viewport: { width: 800, height: 600 },
    })
    await german.waitForSelector('.project .face img')
    const totals = await german.waitForSelector('.total:has-text("2 Aufgaben")')
    await german.waitForSelector('text=Auftrag seit')
    expect((await totals.boundingBox())?.width).toBeGreaterThan(240)
    await saveScreenshot(german, 'now-german')
    await german.context().close()
  })

  it('DIS-6 thanks with the totals after End, shows no limits, and leads back to the terms', async () => {
    await button('End: “Reef Atlas”').click()
    await page.waitForSelector('text=Thank you for helping.')
    expect(await page.textContent('.total')).toContain('In all: 2 tasks')
    expect(await page.textContent('main')).not.toMatch(/They may use|consent expires/)
    expect(await findProblemsInAllLooks(page, 'farewell')).toEqual([])
    await button('Help again').click()
    await page.waitForSelector('.essentials')
    expect((await volunteer.client.consents()).filter(({ live }) => live)).toEqual([])
    await button('Agree').click()
    await page.waitForSelector('[data-screen=now] .total:has-text("2 tasks")')
    expect(complaints).toEqual([])
  })
})
