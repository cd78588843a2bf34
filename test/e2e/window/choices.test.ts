/** The ways back to a project in the window and the tray's prompt. */

import { DAY } from '@askee/core/units'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { findProblemsInAllLooks, openDashboardPage, saveScreenshot } from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type HostedAgent, type InProcessAgent } from '../../fixtures/mesh.ts'

const INVITATION = { name: 'Reef Atlas', purpose: 'Count corals', kinds: ['scientific-compute' as const] }
const LOWERED = { cpuPercentMax: 50, ramMbMax: 512, storageGbMax: 1, bandwidthMbpsMax: 2 }
/** The positions of durations among their options, which show dates. */
const UNTIL = { month: 1, week: 2, day: 3 }

const mesh = new AgentMeshFixture()
let browser: Browser
let project: HostedAgent
let volunteer: InProcessAgent
let page: Page
let link = ''

const press = (name: string | RegExp, on = page) => on.getByRole('button', { name, exact: true }).click()
const go = (screen: string) => page.evaluate(`location.hash = ${JSON.stringify(screen)}`)

async function openLink(): Promise<void> {
  await go(`join/${encodeURIComponent(link)}`)
  await page.waitForSelector('.essentials')
}

/** Picks options by their label or position, and waits until the agent has answered. */
async function pick(limits: Readonly<Record<string, string | number>>): Promise<void> {
  for (const [name, value] of Object.entries(limits)) {
    const option = typeof value === 'string' ? { label: value } : { index: value }
    await Promise.all([page.waitForResponse('**/review'), page.selectOption(`#limit-${name}`, option)])
  }
}

async function answer(name: string): Promise<void> {
  await press(name)
  await page.waitForSelector('[data-screen=now]')
}

/** The live consent that lasts longest, with its remaining days. */
async function readConsent() {
  const live = (await volunteer.client.consents()).filter((one) => one.live)
  const [last] = live.sort((a, b) => b.expires - a.expires)
  return last && { ...last, days: Math.round((last.expires - Date.now()) / DAY) }
}

async function endAndHelpAgain(): Promise<void> {
  await press('End: “Reef Atlas”')
  await press('Help again')
  await page.waitForSelector('.essentials')
}

describe.skipIf(!isChromiumInstalled)('a volunteer who returns to a project', () => {
  beforeAll(async () => {
    project = await mesh.host('project')
    volunteer = await mesh.host('volunteer', project.addresses)
    link = (await project.client.createInvitation(INVITATION)).link
    browser = await openChromium()
    page = await openDashboardPage(volunteer, browser, 'now', {})
  })
  afterAll(async () => {
    await browser.close()
    await mesh.stop()
  })

  it('CON-3 can postpone an invitation, and undo Decline', async () => {
    await openLink()
    await answer('Not now')
    await page.getByRole('link', { name: 'Read', exact: true }).click()
    await answer('Decline')
    const [declined] = await volunteer.client.consents('all')
    await go(`consent/${declined?.id}`)
    await page.getByText('Read the invitation again').waitFor()
    await saveScreenshot(page, 'declined')
    await press('Read the invitation again')
    await answer('Decline')
    await openLink()
  })

  it('CON-6 continues a trial for the chosen day, without renewals', async () => {
    await page.getByText('Allow less').click()
    await pick({ lifetimeMs: UNTIL.day, maxRenewals: 'none' })
    await answer('Try it for 10 minutes')
    await page.waitForSelector('[role=timer]')
    await saveScreenshot(page, 'trial-of-a-day')
    await press(/^Keep helping until/)
    await page.waitForSelector('.notice', { state: 'detached' })
    expect(await readConsent()).toMatchObject({ days: 1, renewalsLeft: 0 })
  })

  it('CON-6 sees what is wider as a change, and that agreeing replaces the earlier consent', async () => {
    const earlier = await readConsent()
    await openLink()
    await pick({
      cpuPercentMax: '50 %',
      ramMbMax: '512 MB',
      storageGbMax: '1 GB',
      bandwidthMbpsMax: '2 Mbit/s',
      lifetimeMs: UNTIL.month,
    })
    await page.waitForSelector('tr:has-text("They may do more"):has-text("Duration"):has-text("30 days")')
    expect(await page.locator('tr:has-text("They may do more")').count()).toBe(1)
    const text = await page.textContent('main')
    expect(text).toContain('Agreeing replaces your earlier consent.')
    expect(text).not.toContain('stays in force')
    expect(await findProblemsInAllLooks(page, 'replacing')).toEqual([])
    await answer('Agree')
    for (const screen of [`consent/${earlier?.id}`, 'audit']) {
      await go(screen)
      await page.waitForSelector(`[data-screen=${screen.split('/')[0]}] >> text=Replaced by your new consent`)
      expect(await page.textContent('main')).not.toContain('Ended by you')
    }
    await go(`consent/${(await readConsent())?.id}`)
    await page.waitForSelector('[data-screen=consent] >> text=You agreed')
    expect(await page.getByText('Terms shown').count()).toBe(1)
  })

  it('CON-6 helps again with the earlier limits, also after declining the link', async () => {
    await openLink()
    await answer('Decline')
    await endAndHelpAgain()
    await page.getByText('These terms keep the limits that you last chose.').waitFor()
    expect(await page.locator('#limit-ramMbMax').isVisible()).toBe(true)
    expect(await page.textContent('#limit-ramMbMax option:checked')).toBe('512 MB')
    expect(await findProblemsInAllLooks(page, 'help-again')).toEqual([])
    await answer('Agree')
    expect(await readConsent()).toMatchObject({ limits: LOWERED, days: 30, renewalsLeft: 0 })
  })

  it('CON-6 keeps the limits in the tray’s prompt, which marks what the project has added', async () => {
    const wider = await project.client.createInvitation({
      ...INVITATION,
      ramMbMax: 4096,
      maxDurationHours: 24,
    })
    const { id } = await volunteer.client.join(wider.link)
    const viewport = { width: 440, height: 660 }
    const prompt = await openDashboardPage(volunteer, browser, `prompt/${id}`, { viewport })
    await prompt.getByText(/They may do more · One task/).waitFor()
    expect(await prompt.textContent('.essentials')).toMatch(/512 MB.*30 days/)
    const box = await prompt.getByRole('button', { name: 'Not now' }).boundingBox()
    expect(box!.y + box!.height).toBeLessThanOrEqual(viewport.height)
    await saveScreenshot(prompt, 'prompt-wider')
    await press('Agree', prompt)
    await prompt.getByText('Thank you.').waitFor()
    await prompt.context().close()
    expect(await readConsent()).toMatchObject({ id, limits: LOWERED, days: 30 })
  })

  it('CON-6 PER-8 is restored with the duration, the renewals and the computer’s name', async () => {
    await openLink()
    await pick({ lifetimeMs: UNTIL.week, maxRenewals: '1 time' })
    await answer('Agree')
    await volunteer.client.setMachineName({ name: 'Kitchen' })
    const { client } = volunteer
    await expect.poll(async () => (await client.recoveryCode()).holders, { timeout: 30_000 }).not.toEqual([])
    const { code } = await client.recoveryCode()
    await page.context().close()
    await volunteer.stop()

    volunteer = await mesh.host('new', project.addresses)
    await volunteer.client.restoreComputer({ code })
    page = await openDashboardPage(volunteer, browser, 'now', {})
    await page.getByRole('link', { name: 'Read', exact: true }).click()
    await page.waitForSelector('.essentials:has-text("7 days")')
    await saveScreenshot(page, 'restored')
    await answer('Agree')
    expect(await readConsent()).toMatchObject({ limits: LOWERED, days: 7, renewalsLeft: 1 })
    await expect
      .poll(() => project.requester.admission.members().find(({ node }) => node === volunteer.node)?.name, {
        timeout: 30_000,
      })
      .toBe('Kitchen')
  })
})
