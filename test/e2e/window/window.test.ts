import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { crc32, deflateSync, gzipSync } from 'node:zlib'
import type { InvitationRequest } from '@askee/client'
import { renderQrPng, renderQrSvg } from '@askee/discovery/pictures'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  collectPageErrors,
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import { writeQrCodeVideo } from '../../fixtures/browser/film.ts'
import {
  findProblemsOnAllScreens,
  openDashboardPage,
  releaseBrowserWindows,
  SCREENSHOT_DIRECTORY,
  saveScreenshot,
} from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, grantTestConsent, type InProcessAgent } from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const MINUTE = 60_000
const PURPOSE = 'Count corals in 40,000 underwater photos.'
/** A requester name with markup, which the dashboard must show literally. */
const NAME = 'Reef <b>Atlas</b>'
/** An image of one white pixel. */
const WHITE = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGP4DwABAQEAsTj2FAAAAABJRU5ErkJggg==',
  'base64',
)
/** Builds a white one-bit PNG that is small on disk but huge when decoded: 33 kB for a side of 16,000 pixels. */
function hugePng(side: number): Buffer {
  const part = (type: string, data: Buffer): Buffer => {
    const named = Buffer.concat([Buffer.from(type), data])
    const [length, sum] = [Buffer.alloc(4), Buffer.alloc(4)]
    length.writeUInt32BE(data.length)
    sum.writeUInt32BE(crc32(named))
    return Buffer.concat([length, named, sum])
  }
  const head = Buffer.from([0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0])
  head.writeUInt32BE(side, 0)
  head.writeUInt32BE(side, 4)
  const lines = deflateSync(Buffer.alloc(side * (1 + side / 8)))
  const signature = Buffer.from('\u0089PNG\r\n\u001a\n', 'latin1')
  return Buffer.concat([signature, part('IHDR', head), part('IDAT', lines), part('IEND', Buffer.alloc(0))])
}

const mesh = new AgentMeshFixture()
let browser: Browser
let modules: CompiledTestModules
let requester: InProcessAgent
let volunteer: InProcessAgent

/** Creates an invitation, accepts it on the volunteer's command line, and returns the consent's id. */
async function agreeTo(ask: InvitationRequest): Promise<string> {
  const { id } = await volunteer.client.join((await requester.client.createInvitation(ask)).link)
  await volunteer.client.agree(id, (await volunteer.client.review(id, {})).textDigest)
  return id
}

const heading = (page: Page): Promise<string | null> => page.textContent('main h1')

describe.skipIf(!isChromiumInstalled)('the dashboard (needs Chromium at /usr/bin/chromium)', () => {
  beforeAll(async () => {
    if (SCREENSHOT_DIRECTORY !== undefined) mkdirSync(SCREENSHOT_DIRECTORY, { recursive: true })
    modules = await compileModules(['endless'])
    requester = await mesh.host('requester')
    volunteer = await mesh.host('volunteer')
    browser = await openChromium()
  })
  afterEach(() => releaseBrowserWindows(browser))
  afterAll(async () => {
    await browser?.close()
    await mesh.stop()
    await modules?.remove()
  })

  it('DIS-4 CON-3 takes a volunteer from scanning a QR code to consenting, computing and revoking', async () => {
    const invitation = await requester.client.createInvitation({
      purpose: PURPOSE,
      kinds: ['scientific-compute'],
      name: NAME,
    })
    const film = join(mesh.directory, 'film.y4m')
    writeQrCodeVideo(film, invitation.code, { module: 5, degrees: 12, noise: 35 })
    const filming = await openChromium(film)
    const page = await openDashboardPage(volunteer, filming, 'join')
    const complaints = collectPageErrors(page)
    await page.click('text=Use the camera')
    await page.waitForSelector('text=Nothing runs unless you agree.')
    expect(await heading(page)).toContain(`“${NAME}”`)
    expect(await page.textContent('main')).toContain(`“${PURPOSE}”`)
    expect(await findAccessibilityViolations(page)).toEqual([])
    await saveScreenshot(page, 'consent')
    // Scanning alone grants nothing.
    expect(await volunteer.client.consents()).toEqual([])

    await page.click('text=Allow less')
    await page.selectOption('#limit-cpuPercentMax', '25 %')
    await page.waitForSelector('#terms:has-text("Up to 0.25 of your")')
    // Agents in tests are unattended.
    expect(await page.innerText('#terms')).toContain('and 0.25 while you are here')
    await page.check('#rule-stayAwake')
    await page.click('text=Full terms')
    await page.waitForSelector('pre:has-text("up to 25 %")')
    const terms = await page.textContent('pre')
    await page.click('button:text-is("Agree")')
    await page.waitForSelector('h1:has-text("waits for work")')
    const [consent] = await volunteer.client.consents()
    expect(consent).toMatchObject({ live: true, purpose: PURPOSE, limits: { cpuPercentMax: 25 } })
    expect((await volunteer.client.rules()).rules.stayAwake).toBe(true)
    const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(terms ?? ''))
    expect(consent?.textDigest).toBe(Buffer.from(digest).toString('hex'))

    const block = (bytes: Uint8Array) => requester.client.putBlock(bytes)
    const campaign = await requester.client.submit({
      purpose: PURPOSE,
      kind: 'scientific-compute',
      module: await block(readFileSync(modules.path('endless'))),
      inputs: [await block(new Uint8Array(100))],
      resources: { fuel: '9000000000000000000', memoryBytes: 65_536, outputBytes: 16, wallTimeMs: 600_000 },
      f: 0,
      deadlineMs: 600_000,
      minReputation: 0,
    })
    // The page updates without interaction.
    await page.waitForSelector('h1:has-text("is helping")')
    expect(await heading(page)).toContain(NAME)
    await saveScreenshot(page, 'working')

    await page.click('main button:text-is("End")')
    await page.waitForSelector('main h1:has-text("You ended the consent")')
    expect(await page.textContent('main')).toMatch(
      /1 task stopped, and its data is deleted\. That took [\d.]+ m?s\./,
    )
    expect((await volunteer.client.consents())[0]?.phase).toBe('revoked')
    await page.waitForSelector('text=Save the proof')
    expect(await findAccessibilityViolations(page)).toEqual([])
    await saveScreenshot(page, 'ended')
    expect(complaints).toEqual([])
    await filming.close()
    // Later tests consent to the same purpose, and expect no work.
    await requester.client.cancelled(campaign.id, 'a test')
  })

  it('DIS-4 explains in plain words why an invitation image or link cannot be read', async () => {
    const { link, code } = await requester.client.createInvitation({
      purpose: PURPOSE,
      kinds: ['data-processing'],
    })
    const page = await openDashboardPage(volunteer, browser, 'join')
    const pictures: [what: string, content: Uint8Array, says: string][] = [
      ['a text', new TextEncoder().encode('no picture'), 'Askee cannot read this file as a picture'],
      ['33 MB', new Uint8Array(33 * 1024 * 1024), 'This picture is too large.'],
      ['a small file of 256 megapixels', hugePng(16_000), 'This picture is too large.'],
      ['white paper', WHITE, 'There is no code in this picture.'],
      [
        'a code of another program',
        renderQrPng('https://other.example/'),
        'This is not an Askee invitation.',
      ],
      ['half of a link', renderQrPng(link.slice(0, 60)), 'This invitation is damaged.'],
    ]
    for (const [name, content, says] of pictures) {
      const file = join(mesh.directory, `${name}.png`)
      writeFileSync(file, content)
      await page.setInputFiles('input[type=file]', file)
      await page.waitForSelector(`[role=status] >> text=${says}`)
    }
    await page.click('text=Use the camera')
    await page.waitForSelector('text=Askee found no working camera.')
    await page.fill('#link', 'javascript:alert(1)')
    await page.click('button:text-is("Open")')
    await page.waitForSelector('text=This is not an Askee invitation.')
    await saveScreenshot(page, 'join-error')
    const files = [
      { name: 'code.svg', mimeType: 'image/svg+xml', buffer: Buffer.from(renderQrSvg(code)) },
      { name: 'code.png', mimeType: 'image/png', buffer: Buffer.from(renderQrPng(code)) },
    ]
    for (const file of files) {
      await page.evaluate("location.hash = 'join'")
      await page.setInputFiles('input[type=file]', file)
      await page.waitForSelector('text=Nothing runs unless you agree.')
    }
    await page.click('button:text-is("Decline")')
    await page.waitForSelector('h1:has-text("Nobody may use this computer")')
  })

  it('CON-3 DIS-4 shows a notice if an invitation expires while it is open', async () => {
    const ask = { purpose: PURPOSE, kinds: ['data-processing' as const], validForMs: MINUTE }
    const { link } = await requester.client.createInvitation(ask)
    const page = await openDashboardPage(volunteer, browser, 'join')
    await page.fill('#link', `Here it is: <${link}>`)
    await page.click('button:text-is("Open")')
    await page.waitForSelector('text=Nothing runs unless you agree.')
    const { now } = Date
    // A minute later for the browser, and for the agents, which live in this process.
    await page.evaluate(`Date.now = () => ${now() + MINUTE}`)
    const later = vi.spyOn(Date, 'now').mockImplementation(() => now() + MINUTE)
    onTestFinished(() => later.mockRestore())
    await page.click('button:text-is("Agree")')
    const alert = page.locator('.answer [role=alert]')
    expect(await alert.textContent()).toContain('This invitation has ended. Ask for a new one.')
    expect(await alert.isVisible()).toBe(true)
  })

  it('CON-6 shows what an invitation adds to an existing consent, and grants nothing automatically', async () => {
    const ask = { purpose: PURPOSE, kinds: ['scientific-compute' as const] }
    const first = await agreeTo(ask)
    const wider = await requester.client.createInvitation({ ...ask, ramMbMax: 4096 })
    const page = await openDashboardPage(volunteer, browser, `join/${encodeURIComponent(wider.link)}`)
    const row = await page.waitForSelector('tr:has-text("They may do more")')
    expect(await row.textContent()).toMatch(/Memory.*2 GB.*4 GB/)
    await page.waitForSelector('text=Agreeing replaces your earlier consent.')
    expect(await findAccessibilityViolations(page)).toEqual([])
    await saveScreenshot(page, 'changes')
    expect((await volunteer.client.consent(first)).limits.ramMbMax).toBe(2048)
    // Repeat at a phone's width, with a long purpose.
    const other = await requester.client.createInvitation({
      purpose: 'Count the whales that sing in forty years of recordings.',
      kinds: ['scientific-compute'],
    })
    await page.setViewportSize({ width: 360, height: 760 })
    await page.evaluate(`location.hash = 'join/' + encodeURIComponent('${other.link}')`)
    await page.waitForSelector('td:has-text("“Count the whales")')
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360)
    await saveScreenshot(page, 'changes-small')
    await volunteer.client.revokeAll('a test')
  })

  it('CON-3 ignores a click on Agree if another invitation has just replaced the one on the screen', async () => {
    const ask = (purpose: string) =>
      requester.client.createInvitation({ purpose, kinds: ['scientific-compute'] })
    const [read, other] = [await ask('Count whales.'), await ask('Count coins.')]
    const page = await openDashboardPage(volunteer, browser, `join/${encodeURIComponent(read.link)}`)
    await page.waitForSelector('text=Count whales.')
    // Click just as a link replaces the first invitation with the second.
    await page.evaluate(`new Promise((resolve) => {
      new MutationObserver((_, observer) => {
        if (!document.body.textContent.includes('Count coins.')) return
        observer.disconnect()
        for (const button of document.querySelectorAll('.answer button'))
          if (/Agree|Try/.test(button.textContent)) button.click()
        resolve()
      }).observe(document.body, { childList: true, subtree: true, characterData: true })
      location.hash = 'join/' + encodeURIComponent('${other.link}')
    })`)
    await page.waitForSelector('button:text-is("Agree"):enabled')
    expect((await volunteer.client.consents()).filter(({ live }) => live)).toEqual([])
    await page.click('button:text-is("Agree")')
    await page.waitForSelector('h1:has-text("Your computer waits")')
    await volunteer.client.revokeAll('a test')
  })

  it('CON-3 grants no more than the screen shows, even right after a choice is changed', async () => {
    const { link } = await requester.client.createInvitation({
      purpose: PURPOSE,
      kinds: ['scientific-compute'],
    })
    const page = await openDashboardPage(volunteer, browser, `join/${encodeURIComponent(link)}`)
    await page.waitForSelector('button:text-is("Agree"):enabled')
    await page.evaluate(`(async () => {
      const choice = document.getElementById('limit-cpuPercentMax')
      choice.selectedIndex = 3
      choice.dispatchEvent(new Event('change', { bubbles: true }))
      await new Promise((resolve) => setTimeout(resolve))
      ;[...document.querySelectorAll('button')].find((one) => one.textContent === 'Agree').click()
    })()`)
    await page.waitForSelector('h1:has-text("Your computer waits")')
    const live = (await volunteer.client.consents()).filter((consent) => consent.live)
    expect(live).toMatchObject([{ limits: { cpuPercentMax: 10 } }])
    await volunteer.client.revokeAll('a test')
  })

  it('CON-5 revokes a consent even while another revocation is in progress', async () => {
    const ants = await agreeTo({ purpose: 'Count ants.', kinds: ['scientific-compute'] })
    const both = [ants, await grantTestConsent(volunteer, volunteer, { purpose: 'Count bees.' })]
    const page = await openDashboardPage(volunteer, browser)
    await page.locator('main button[aria-label^="End"]').nth(1).waitFor()
    // As on a busy machine.
    const answered = Promise.withResolvers<void>()
    await page.route('**/revoke', async (route) => {
      await answered.promise
      await route.continue()
    })
    for (const button of await page.$$('main button[aria-label^="End"]')) await button.click()
    expect((await page.$$('main button[aria-busy="true"]')).length).toBe(2)
    answered.resolve()
    await page.waitForSelector('main h1:has-text("You ended the consent")')
    const phases = (): Promise<string[]> =>
      Promise.all(both.map(async (id) => (await volunteer.client.consent(id)).phase))
    await expect.poll(phases).toEqual(['revoked', 'revoked'])
  })

  it('DSH-1 uses German if that is the browser’s language', async () => {
    const page = await openDashboardPage(volunteer, browser, 'join', { locale: 'de-DE' })
    expect(await heading(page)).toBe('Zeigen Sie Askee eine Einladung.')
    expect(await page.getAttribute('html', 'lang')).toBe('de')
    // Reopen it as the tray does: it shows the requested screen, and the login code is removed from the URL.
    await page.goto(`${(await volunteer.client.openWindow()).url}&to=rules`)
    await page.waitForSelector('h1:has-text("Ihr Computer darf")')
    expect(page.url()).toMatch(/#rules$/)
    await saveScreenshot(page, 'join-german')
  })

  it('DSH-1 has no accessibility violations on any screen', async () => {
    const page = await openDashboardPage(requester, browser)
    expect(await findProblemsOnAllScreens(page)).toEqual([])
    await page.setViewportSize({ width: 1100, height: 400 })
    await page.click('nav a:text-is("Settings")')
  })

  it('DSH-1 has a JavaScript bundle below 200 kB', () => {
    const script = gzipSync(readFileSync(new URL('../../../apps/dashboard/build/app.js', import.meta.url)))
    expect(script.byteLength).toBeLessThan(200_000)
  })
})
