import { readFileSync } from 'node:fs'
import { readCopiedFile } from '@askee/discovery/pictures'
import { pageCode } from '@askee/projects/page-address'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { verifyAndParseManifest } from '../../../apps/dashboard/src/invitation/manifest.ts'
import { collectPageErrors, isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { paintPhoto } from '../../fixtures/browser/photo.ts'
import {
  findProblemsInAllLooks,
  openDashboardPage,
  SCREENSHOT_DIRECTORY,
  saveScreenshot,
} from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type InProcessAgent } from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const PURPOSE = 'Count corals in 40,000 underwater photos.'
const ABOUT =
  'We map how reefs recover after heat waves. Each task counts the living corals in one photo, and the counts show where protection works.'
const HOSTILE = `<img src=//other.example/x onerror=alert(1)> \u202e{x} ${'W'.repeat(50)}`

const mesh = new AgentMeshFixture()
let modules: CompiledTestModules
let browser: Browser
let project: InProcessAgent
let volunteer: InProcessAgent
let researcher: Page

async function submitTasks(count: number, module: 'echo' | 'endless' = 'echo'): Promise<string> {
  const { client } = project
  const { id } = await client.submit({
    purpose: PURPOSE,
    kind: 'scientific-compute',
    module: await client.putBlock(readFileSync(modules.path(module))),
    inputs: await Promise.all(
      Array.from({ length: count }, (_, index) => client.putBlock(new Uint8Array(100).fill(index))),
    ),
    resources: { fuel: '9000000000000000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 60_000 },
    f: 0,
    deadlineMs: 600_000,
    minReputation: 0,
  })
  return id
}

async function show(page: Page, screen: string): Promise<void> {
  await page.evaluate((hash) => {
    ;(globalThis as unknown as { location: { hash: string } }).location.hash = hash
  }, screen)
}

const press = (page: Page, name: string): Promise<void> => page.click(`main button:text-is("${name}")`)

describe.skipIf(!isChromiumInstalled)('a project in the window (needs Chromium at /usr/bin/chromium)', () => {
  beforeAll(async () => {
    modules = await compileModules(['echo', 'endless'])
    project = await mesh.host('project')
    volunteer = await mesh.host('volunteer')
    browser = await openChromium()
    researcher = await openDashboardPage(project, browser, 'project')
    researcher.on('dialog', (dialog) => void dialog.accept())
  })
  afterAll(async () => {
    await browser?.close()
    await mesh.stop()
    await modules?.remove()
  })

  it('DSK-5 lets a researcher publish a profile and news, and refuses what is no picture or website', async () => {
    const page = researcher
    const [profileFile, newsFile] = [0, 1].map((index) => page.locator('input[type=file]').nth(index))
    await profileFile?.setInputFiles({
      name: 'a.png',
      mimeType: 'image/png',
      buffer: Buffer.from('<script>'),
    })
    await page.waitForSelector('text=Askee cannot read this file as a picture.')
    const photo = await paintPhoto(page)
    await profileFile?.setInputFiles(photo)
    await page.waitForSelector('.picture-field img')
    await page.fill('#about', ABOUT)
    await page.fill('#website', 'javascript:alert(1)')
    await press(page, 'Save the profile')
    await page.waitForSelector('text=The website must be an address')
    await page.fill('#website', 'https://reef.example.org')
    await press(page, 'Save the profile')
    await page.waitForSelector('text=Saved.')
    await page.fill('#news', 'A mistake.')
    await press(page, 'Publish')
    await press(page, 'Remove this news')
    await page.waitForSelector('.news li', { state: 'detached' })
    await page.fill('#news', 'The northern reef is counted. It has more young corals than a year ago.')
    await newsFile?.setInputFiles(photo)
    await page.locator('.picture-field img').nth(1).waitFor()
    await press(page, 'Publish')
    await page.waitForSelector('.news img')
    expect(await project.client.ownProject()).toMatchObject({
      profile: { about: ABOUT, website: 'https://reef.example.org', picture: expect.any(String) },
      news: [{ picture: expect.any(String) }],
    })
    expect(await findProblemsInAllLooks(page, 'project')).toEqual([])
  })

  it('DSK-4 DSK-5 takes a newcomer through a trial to a full consent, and shows lasting totals and thanks', async () => {
    // No hour of the next few is allowed, so only an override lets work start.
    const later = new Date(Date.now() + 6 * 3_600_000).getHours()
    await volunteer.client.setRules({ text: `daily: ${later}:00-${later + 1}:00` })
    const page = await openDashboardPage(volunteer, browser)
    const complaints = collectPageErrors(page)
    expect(await page.locator('nav a').allTextContents()).toEqual([
      'Now',
      'Join',
      'Rules',
      'Simulation',
      'Diagnostics',
      'Settings',
      'Help',
    ])
    expect(await page.getByRole('link', { name: 'Watch a simulation' }).getAttribute('href')).toBe(
      '#simulation',
    )
    expect(await findProblemsInAllLooks(page, 'newcomer')).toEqual([])

    const { link, code } = await project.client.createInvitation({
      purpose: PURPOSE,
      name: 'Reef Atlas',
      kinds: ['scientific-compute'],
    })
    await show(page, `join/${encodeURIComponent(link)}`)
    await page.click('text=Show the project’s picture and description')
    await page.waitForSelector('.face img')
    expect(await page.textContent('.their-words')).toContain(ABOUT)
    await page.waitForSelector('.essentials')
    const terms = await page.locator('.origin-note, #terms, .habits').allInnerTexts()
    expect(terms.join(' ').split(/\s+/).length).toBeLessThanOrEqual(150)
    await page.waitForSelector('button:text-is("Agree"):enabled')
    expect(await findProblemsInAllLooks(page, 'consent')).toEqual([])
    const [asked] = await volunteer.client.consents('all')
    const review = await openDashboardPage(volunteer, browser, `prompt/${asked?.id}`, {
      viewport: { width: 440, height: 660 },
    })
    await review.waitForSelector('img')
    await review.waitForSelector('button:text-is("Agree"):enabled')
    await saveScreenshot(review, 'prompt-review')
    await review.close()

    await press(page, 'Try it for 10 minutes')
    await page.waitForSelector('[role=timer] >> text=/Time left: \\d+ minute/')
    const job = await submitTasks(3)
    await expect.poll(async () => (await project.client.overview(job)).state).toBe('finished')
    expect(await findProblemsInAllLooks(page, 'trial')).toEqual([])
    await page.click('button:has-text("Keep helping until")')
    await page.waitForSelector('.notice', { state: 'detached' })
    const live = (await volunteer.client.consents()).filter((consent) => consent.live)
    expect(Math.max(...live.map(({ expires }) => expires))).toBeGreaterThan(Date.now() + 86_400_000)

    await volunteer.client.resumeWork()
    const endless = await submitTasks(1, 'endless')
    await page.waitForSelector('button:text-is("Work now for 30 minutes")')
    expect(await findProblemsInAllLooks(page, 'agreed')).toEqual([])
    const override = page.waitForRequest('**/v1/run-anyway')
    await press(page, 'Work now for 30 minutes')
    expect((await override).postDataJSON()).toMatchObject({ keepTrafficRules: true })
    await page.waitForSelector('h1:has-text("is helping “Reef Atlas”")')
    await page.waitForSelector('text=Computed for')
    const prompt = await openDashboardPage(volunteer, browser, `prompt/${live[0]?.id}`, {
      viewport: { width: 440, height: 660 },
    })
    for (const home of [page, prompt]) {
      await home.waitForSelector('.project .face img')
      await home.waitForSelector('.project .total:has-text("In all: 3 tasks")')
      await home.waitForSelector('.project .running-task:has-text("Computed for")')
      await home.waitForSelector('.project .squares')
      await home.waitForSelector('.project .news:has-text("The northern reef is counted.")')
    }
    await saveScreenshot(prompt, 'prompt-working')
    expect(await findProblemsInAllLooks(prompt, 'prompt')).toEqual([])
    await prompt.context().close()
    expect(await findProblemsInAllLooks(page, 'working')).toEqual([])
    await project.client.cancelled(endless, 'a test')
    await page.click('summary:has-text("Why it works or waits")')
    for (const id of ['#quiet', '#plugged-in']) await page.click(id)
    await expect.poll(() => volunteer.client.rules()).toMatchObject({ quiet: true, pluggedInOnly: true })
    await page.press('button:text-is("Pause")', 'Enter')
    await page.waitForSelector('button:text-is("Resume"):focus')
    expect(complaints).toEqual([])

    await expect
      .poll(() => volunteer.client.refreshProjects())
      .toMatchObject([{ news: [{}], jobs: [{ ended: expect.any(Number) }] }])
    await volunteer.stop()
    volunteer = await mesh.host('volunteer', project.addresses)
    const impact = await openDashboardPage(volunteer, browser, 'impact')
    await impact.waitForSelector('text=Your computer has finished 3 tasks for others.')
    await impact.waitForSelector('.thanks:has-text("with 3 tasks from your computer")')
    await impact.waitForSelector('.news li:has-text("The northern reef is counted.") img')
    expect(await findProblemsInAllLooks(impact, 'impact')).toEqual([])
    const [card] = await Promise.all([impact.waitForEvent('download'), press(impact, 'Save a card to share')])
    const png = readFileSync(await card.path())
    expect([png.toString('latin1', 1, 4), png.readUInt32BE(16), png.readUInt32BE(20)]).toEqual([
      'PNG',
      1200,
      630,
    ])
    if (SCREENSHOT_DIRECTORY !== undefined) await card.saveAs(`${SCREENSHOT_DIRECTORY}/card.png`)
    await impact.waitForSelector('[data-screen=now] .total:has-text("In all: 3 tasks")')
    expect(await volunteer.client.refreshProjects()).toMatchObject([{ code }])
    // A friend could do nothing with the code of a project that has no page.
    expect(() => readCopiedFile(png)).toThrow(expect.objectContaining({ code: 'invitation/no-code' }))
    const [helped] = await volunteer.client.projects()
    const withPage = [{ ...helped, code: pageCode('https://reef.example.org/help/', code) }]
    await impact.route(/\/v1\/projects(\/\w+)?$/, (route) => route.fulfill({ json: withPage }))
    await impact.reload()
    const [shared] = await Promise.all([
      impact.waitForEvent('download'),
      press(impact, 'Save a card to share'),
    ])
    const buffer = readFileSync(await shared.path())
    // With a page, the card is an invitation: another computer opens the project's terms from it.
    const friend = await openDashboardPage(await mesh.host('friend'), browser, 'join', {})
    await friend.setInputFiles('input[type=file]', { name: 'card.png', mimeType: 'image/png', buffer })
    await friend.waitForSelector('[data-screen=consent] h1:has-text("Reef Atlas")')
    await friend.context().close()
    await volunteer.client.revokeAll('a test')
  })

  it('DSK-4 asks about starting at login in the desktop app', async () => {
    const page = await openDashboardPage(volunteer, browser, 'now', {})
    await page.addInitScript(`{
      const settings = { startAtLogin: false, isLoginAnswered: false, notifications: true }
      globalThis.askeeDesktop = { stored: settings, settings: async () => ({ ...settings }), setSettings: async (change) => ({ ...Object.assign(settings, change) }) }
    }`)
    await page.reload()
    const { link } = await project.client.createInvitation({
      purpose: 'Count fish.',
      kinds: ['data-processing'],
    })
    await show(page, `join/${encodeURIComponent(link)}`)
    await page.waitForSelector('label:has-text("Start Askee when I log in") :checked')
    await press(page, 'Agree')
    await page.waitForSelector('[data-screen=now]')
    await show(page, 'settings')
    await page.click('#notifications')
    await expect
      .poll(() => page.evaluate('askeeDesktop.stored'))
      .toMatchObject({ startAtLogin: true, notifications: false })
    await volunteer.client.revokeAll('a test')
  })

  it('DSK-4 announces an expired consent, and continues it while the project still invites', async () => {
    const ask = {
      purpose: 'Count eels.',
      name: 'Eel Watch',
      kinds: ['data-processing' as const],
      maxRenewals: 0,
    }
    const other = await mesh.host('eels')
    const { id } = await volunteer.client.join((await other.client.createInvitation(ask)).link)
    await volunteer.client.agree(id, (await volunteer.client.review(id, { lifetimeMs: 2000 })).textDigest)
    const page = await openDashboardPage(volunteer, browser, 'now', {})
    await page.waitForSelector('.notice >> text=/“Eel Watch” has (expired|ended)/')
    expect(await findProblemsInAllLooks(page, 'expired')).toEqual([])
    await page.click('button:has-text("Keep helping until")')
    const isContinued = async (): Promise<boolean> =>
      (await volunteer.client.consents()).some((one) => one.requester === other.node && one.id !== id)
    await expect.poll(isContinued).toBe(true)
    await volunteer.client.revokeAll('a test')
  })

  it('DIS-5 opens the inbox, whose code lets a researcher send an invitation, and closes it', async () => {
    const page = await openDashboardPage(volunteer, browser, 'join', {})
    await page.click('#inbox')
    const to = String(await page.textContent('.website'))
    expect(await findProblemsInAllLooks(page, 'inbox')).toEqual([])
    const { id } = await project.client.createInvitation({ purpose: 'Count crabs.', kinds: ['ml-training'] })
    expect((await project.client.sendInvitation({ to, invitation: id })).recipients).toMatchObject([
      { problem: null },
    ])
    await page.click('#inbox')
    await expect.poll(async () => (await volunteer.client.inbox()).isOpen).toBe(false)
    for (const one of (await volunteer.client.inbox()).waiting)
      await volunteer.client.refuseConsent(one.id, 'a test')
  })

  it('CMP-16 lets a researcher approve, label, remove and block a computer, whose name stays text', async () => {
    const page = researcher
    await show(page, 'volunteers')
    await page.waitForSelector('text=Only computers with an invitation or your approval')
    await page.selectOption('#admission', { label: 'Those I approve' })
    await page.waitForSelector('text=Only computers that you approve can read')
    const applicant = await mesh.host('applicant')
    const { link } = await project.client.createInvitation({
      purpose: PURPOSE,
      name: 'Reef Atlas',
      kinds: ['scientific-compute'],
    })
    const other = await openDashboardPage(applicant, browser, `join/${encodeURIComponent(link)}`)
    await press(other, 'Agree')
    const job = await submitTasks(1)
    await other.waitForSelector('.notice:has-text("has not approved this computer yet")')
    await other.fill('#machine-name', '<b>Lab</b> PC 7')
    await press(other, 'Save the name')
    expect(await findProblemsInAllLooks(other, 'waiting')).toEqual([])

    await page.waitForSelector('.waiting li:has-text("“<b>Lab</b> PC 7”")')
    await applicant.client.setMachineName({ name: 'Lab PC 7' })
    await page.waitForSelector('.waiting li:has-text("“Lab PC 7”")')
    await expect.poll(() => page.locator('.crowd [data-state=waiting]').count()).toBe(0)
    expect(await findProblemsInAllLooks(page, 'approval')).toEqual([])
    expect((await project.client.overview(job)).state).toBe('running')
    await show(page, `campaign/${job}`)
    await page.waitForSelector('.say >> text=/waits? for your approval/')
    await page.waitForSelector('.waiting li:has-text("PC 7")')
    expect(await findProblemsInAllLooks(page, 'job-approval')).toEqual([])
    await page.click('.waiting li:has-text("PC 7") >> text=Approve')
    await expect.poll(async () => (await project.client.overview(job)).state).toBe('finished')
    await show(page, 'volunteers')
    await page.click('.crowd >> text=PC 7')
    await page.fill('#label', 'Room 12')
    await press(page, 'Save the label')
    await page.waitForSelector('h2:text-is("Room 12")')
    await page.click('#own')
    await expect
      .poll(async () => (await project.client.volunteers({ search: 'Room 12' })).volunteers)
      .toMatchObject([{ own: true }])
    expect(await findProblemsInAllLooks(page, 'volunteer')).toEqual([])
    await submitTasks(1, 'endless')
    await press(page, 'Remove')
    await other.waitForSelector('.notice:has-text("removed this computer")')
    await press(page, 'Block')
    await page.waitForSelector('button:text-is("Unblock")')
    expect((await project.client.volunteers({ search: 'Room 12' })).volunteers).toMatchObject([
      { admission: 'blocked' },
    ])
  })

  it('CMP-16 DIS-4 DSK-8 makes a private invitation with chosen limits, its https code and poster, and withdraws it', async () => {
    const page = researcher
    for (const { id } of await project.client.invitations()) await project.client.withdrawInvitation(id)
    await show(page, 'invite')
    await page.fill('#purpose', PURPOSE)
    await page.fill('#name', 'Reef Atlas')
    await page.click('#limits summary')
    await page.selectOption('#admission', { label: 'With a private invitation' })
    await page.selectOption('#lifetimeMs', { label: '7 days' })
    await page.selectOption('#validForMs', { label: '1 day' })
    await page.selectOption('#ramMbMax', { label: '4 GB' })
    await page.selectOption('#bandwidthMbpsMax', { label: '1,000 Mbit/s' })
    await page.check('#personal')
    await page.fill('#places', '30')
    await press(page, 'Make the invitation')
    await page.waitForSelector('text=Computers that have joined: 0 of 30.')
    await page.waitForSelector('text=even in a screenshot')
    expect(await page.locator('svg.code').count()).toBe(0)
    expect(await findProblemsInAllLooks(page, 'invite-hidden')).toEqual([])
    const [made] = await project.client.invitations()
    const opened = await volunteer.client.join(made?.link ?? '')
    expect(opened).toMatchObject({
      data: expect.arrayContaining(['personal']),
      limits: { ramMbMax: 4096, bandwidthMbpsMax: 1000 },
    })
    expect(verifyAndParseManifest(opened.manifest).lifetime_s).toBe(7 * 86_400)
    expect((made?.expires ?? 0) - (made?.created ?? 0)).toBeCloseTo(86_400_000, -4)
    await press(page, 'Show the private code')
    await page.click('text=A web page and a poster')
    await page.getByLabel('Address of the page').fill('https://reef.example.org/help/')
    await press(page, 'Make the code and the poster')
    await page.waitForSelector('.website, [role=alert]')
    expect(await page.locator('[role=alert]').allTextContents()).toEqual([])
    const [poster] = await Promise.all([page.waitForEvent('download'), press(page, 'Save the poster')])
    expect(readFileSync(await poster.path(), 'utf8')).toContain(PURPOSE)
    expect(await page.textContent('.website')).toMatch(/^https:\/\/reef\.example\.org\/help\/#/)
    expect(await findProblemsInAllLooks(page, 'invite')).toEqual([])
    await press(page, 'Withdraw')
    await page.waitForSelector('.own-invitation', { state: 'detached' })
    expect(await project.client.invitations()).toEqual([])
  })

  it('DSK-5 shows a hostile name, profile and news as text, and loads nothing from another host', async () => {
    const hostile = await mesh.host('hostile')
    await hostile.client.setProfile({
      about: `${HOSTILE}\n`.repeat(12),
      website: `https://${'w'.repeat(150)}.example`,
    })
    await hostile.client.publishNews({ text: HOSTILE })
    const name = HOSTILE.replace('\u202e', '')
    const { code } = await hostile.client.createInvitation({ purpose: name, name, kinds: ['ml-training'] })
    const page = await openDashboardPage(volunteer, browser, 'now', {})
    const complaints = collectPageErrors(page)
    const hosts = new Set<string>()
    page.on('request', (request) => hosts.add(new URL(request.url()).host))
    await show(page, `join/${encodeURIComponent(code)}`)
    await page.waitForSelector('.their-words:has-text("<img src")')
    expect(await findProblemsInAllLooks(page, 'hostile-consent')).toEqual([])
    await press(page, 'Agree')
    await page.waitForSelector('[data-screen=now]')
    await page.waitForSelector('.news li:has-text("<img src")')
    expect(await page.textContent('main')).not.toContain('\u202e')
    expect(await findProblemsInAllLooks(page, 'hostile-now')).toEqual([])
    expect([...hosts]).toEqual([new URL(page.url()).host])
    expect(complaints).toEqual([])
  })
})
