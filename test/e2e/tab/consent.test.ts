/** The life of a tab's consent in Chromium, on the site that `askee serve` has. */
import { readFileSync } from 'node:fs'
import { silentLogger } from '@askee/core'
import { WebServer } from '@askee/server'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { createSite } from '../../../apps/cli/src/commands/serve/site.ts'
import {
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import { paintPhoto } from '../../fixtures/browser/photo.ts'
import {
  findProblemsInAllLooks,
  SCREENSHOT_DIRECTORY,
  saveScreenshot,
} from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, submitPrimesCampaign, TEST_CONSENT_PURPOSE } from '../../fixtures/mesh.ts'
import {
  agree,
  EMPTY_STORAGE,
  listStorage,
  press,
  stopAndErase,
  waitForHeadline,
} from '../../platform/tab/visitor.ts'

const domain = 'lab.example'
const INVITATION = { purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute' as const], domain }
let browser: Browser

async function publish(
  terms: {
    name?: string
    purpose?: string
    lifetimeMs?: number
    maxRenewals?: number
    private?: { maxMachines: number }
  } = {},
) {
  const mesh = new AgentMeshFixture()
  onTestFinished(() => mesh.stop())
  const requester = await mesh.host('requester', [], { listen: ['/ip4/127.0.0.1/tcp/0/ws'] })
  const { client } = requester
  const invitation = await client.createInvitation({ ...INVITATION, ...terms })
  const site = createSite(client, { domain, data: mesh.directory })
  const agentPort = Number(requester.addresses[0]?.split('/')[4])
  const server = new WebServer({ isBehindProxy: true, agentPort, site, logger: silentLogger })
  onTestFinished(() => server.close())
  const origin = `http://127.0.0.1:${await server.listen(0, '127.0.0.1')}`
  const folder = `${origin}/${invitation.id.slice(0, 8)}/`
  const newVisitor = async (): Promise<() => Promise<Page>> => {
    const context = await browser.newContext({ locale: 'en' })
    onTestFinished(() => context.close())
    context.setDefaultTimeout(120_000)
    return async () => {
      const page = await context.newPage()
      await page.goto(`${folder}#${invitation.code.toLowerCase()}`)
      return page
    }
  }
  return { requester, invitation, origin, folder, newVisitor, open: await newVisitor() }
}

const focused = (page: Page): Promise<unknown> => page.evaluate('document.activeElement.textContent')

describe.skipIf(!isChromiumInstalled)('a tab', { timeout: 400_000 }, () => {
  beforeAll(async () => {
    browser = await openChromium()
  })
  afterAll(() => browser.close())

  it('DSK-4 has the terms and Agree on the first screen of a phone', async () => {
    const { requester, open } = await publish({
      name: 'Reef Atlas',
      purpose: 'Count corals in underwater photos',
    })
    const { buffer } = await paintPhoto(await browser.newPage(), 0.25)
    await requester.client.setProfile({
      about: 'We map how reefs recover after heat waves.',
      picture: buffer.toString('base64'),
    })
    const page = await open()
    await page.setViewportSize({ width: 840, height: 900 })
    await page.getByRole('button', { name: 'Help in this tab' }).waitFor()
    // The manual shows this page for a server, which has a public address and therefore no such note.
    await page.getByText('works only in the project’s own network').evaluate((note) => note.remove())
    await saveScreenshot(page, 'tab-offer')
    await page.setViewportSize({ width: 390, height: 740 })
    await press(page, 'Help in this tab')
    const box = await page.getByRole('button', { name: 'Agree and start' }).boundingBox()
    expect(box!.y + box!.height).toBeLessThan(740)
    expect(await findAccessibilityViolations(page)).toEqual([])
    await saveScreenshot(page, 'tab-terms')
  })

  it('DIS-6 shows squares, thanks and a card after three clicks, also after a reload, and the totals after its end', async () => {
    const { requester, open } = await publish({ name: 'Reef Atlas' })
    const { buffer } = await paintPhoto(await browser.newPage(), 0.25)
    await requester.client.setProfile({ picture: buffer.toString('base64') })
    await submitPrimesCampaign(requester, { tasks: 4 })
    const page = await open()
    await press(page, 'Help in this tab')
    await press(page, 'Agree and start')
    const thanks = page.getByText('Thank you! 1 job has ended, with 4 tasks from your computer.')
    const squares = page.getByRole('img', { name: 'The job as squares. Yours, accepted: 4.' })
    await thanks.waitFor()
    await squares.waitFor()
    expect(await findProblemsInAllLooks(page, 'tab-thanks')).toEqual([])
    await page.reload()
    await thanks.waitFor()
    await squares.waitFor()

    await stopAndErase(page)
    await page.getByText('In all: 4 tasks').waitFor()
    expect(await listStorage(page)).toEqual(EMPTY_STORAGE)
    expect(await findProblemsInAllLooks(page, 'tab-farewell')).toEqual([])
    const [card] = await Promise.all([page.waitForEvent('download'), press(page, 'Save a card to share')])
    expect(readFileSync(await card.path()).toString('latin1', 1, 4)).toBe('PNG')
    if (SCREENSHOT_DIRECTORY !== undefined) await card.saveAs(`${SCREENSHOT_DIRECTORY}/tab-card.png`)
    await press(page, 'Help again')
    await page.getByRole('button', { name: 'Help in this tab' }).waitFor()
  })

  it('CON-6 starts from the processors that the visitor last chose, and marks more as a change', async () => {
    const page = await (await publish()).open()
    const manyProcessors = "Object.defineProperty(navigator, 'hardwareConcurrency', { value: 8 })"
    await page.route('**/tab-node.js', async (route) =>
      route.fulfill({
        contentType: 'text/javascript',
        body: `${manyProcessors};${await (await route.fetch()).text()}`,
      }),
    )
    await page.addInitScript(manyProcessors)
    await page.reload()
    await press(page, 'Help in this tab')
    expect(await page.textContent('#processors option:checked')).not.toBe('1 of 8')
    await page.selectOption('#processors', { label: '1 of 8' })
    await press(page, 'Agree and start')
    await waitForHeadline(page, 'Waiting for work')
    await stopAndErase(page)
    await press(page, 'Help again')
    await press(page, 'Help in this tab')
    expect(await page.textContent('#processors option:checked')).toBe('1 of 8')
    await page.selectOption('#processors', { label: '2 of 8' })
    await page.getByText(/They may do more.*1 → 2/).waitFor()
    await saveScreenshot(page, 'tab-wider')
  })

  it('DIS-6 works on battery only while its switch is on', async () => {
    const page = await (await publish()).open()
    await page.addInitScript(
      'navigator.getBattery = async () => Object.assign(new EventTarget(), { charging: false })',
    )
    await page.reload()
    await page.setViewportSize({ width: 360, height: 560 })
    await press(page, 'Help in this tab')
    const onBattery = page.getByLabel('Also work on battery')
    expect(await onBattery.isChecked()).toBe(false)
    const box = await page.getByRole('button', { name: 'Agree and start' }).boundingBox()
    expect(box!.y + box!.height).toBeLessThanOrEqual(560)
    await onBattery.check()
    await press(page, 'Agree and start')
    await waitForHeadline(page, 'Waiting for work')
    await onBattery.click()
    await waitForHeadline(page, 'Paused on battery')
  })

  it('DSK-4 stays paused after a reload, outlives its invitation, and can be ended from a second tab', async () => {
    const { requester, invitation, open } = await publish()
    const page = await open()
    await agree(page)
    await waitForHeadline(page, 'Waiting for work')
    await press(page, 'Pause')
    await waitForHeadline(page, 'Paused')
    expect(await focused(page)).toBe('Resume')
    await requester.client.withdrawInvitation(invitation.id)
    await expect
      .poll(async () => (await page.reload())?.status(), { interval: 500, timeout: 60_000 })
      .toBe(404)
    await waitForHeadline(page, 'Paused')
    await submitPrimesCampaign(requester)
    await press(page, 'Resume')
    await waitForHeadline(page, 'This tab is computing')

    const second = await open()
    await waitForHeadline(second, 'Another tab')
    await stopAndErase(second)
    await waitForHeadline(page, 'Ended and erased')
    expect(await focused(second)).toBe('Ended and erased.')
    expect(await listStorage(page)).toEqual(EMPTY_STORAGE)
  })

  it('CON-5 does not resume if it was closed while it ended its consent', async () => {
    const { open } = await publish()
    const page = await open()
    // A node that never answers, so that the page is closed before it has erased anything.
    await page.addInitScript(`
      const { postMessage } = Worker.prototype
      Worker.prototype.postMessage = function (message, ...rest) {
        if (message?.type !== 'revoke') postMessage.call(this, message, ...rest)
      }`)
    await page.reload()
    await agree(page)
    await waitForHeadline(page, 'Waiting for work')
    await press(page, 'End and erase')
    await page.close()
    const later = await open()
    await waitForHeadline(later, 'Ended and erased|Waiting for work')
    expect(await listStorage(later)).toEqual(EMPTY_STORAGE)
  })

  it('DSK-4 announces the end of its consent, renews it, and continues with one click after it', async () => {
    const page = await (await publish({ lifetimeMs: 20_000, maxRenewals: 1 })).open()
    await agree(page)
    await press(page, 'Renew')
    await page.getByRole('alert').waitFor({ state: 'detached' })
    await page.getByRole('alert').getByText('ends soon').waitFor()
    expect(await page.getByRole('button', { name: 'Renew' }).count()).toBe(0)
    await press(page, 'Help for another')
    await waitForHeadline(page, 'Waiting for work')
  })

  it('CMP-16 is admitted by the secret in its address, which no page holds, shows a refusal, and uses a newer secret', async () => {
    const { requester, invitation, origin, folder, open, newVisitor } = await publish({
      private: { maxMachines: 1 },
    })
    const secret = String(invitation.code.toLowerCase().split('/')[4])
    expect(secret).toHaveLength(26)
    for (const url of [folder, `${origin}/.well-known/askee-participation`])
      expect((await (await fetch(url)).text()).toLowerCase(), url).not.toContain(secret)
    for (const url of [origin, `${folder}poster.html`, `${folder}code.svg`, `${folder}code.png`])
      expect((await fetch(url)).status, url).toBe(404)

    const page = await open()
    expect(await page.getByRole('link', { name: 'Open in Askee' }).getAttribute('href')).toBe(invitation.link)
    await agree(page)
    await submitPrimesCampaign(requester)
    await waitForHeadline(page, 'This tab is computing')
    await press(page, 'Pause')
    await submitPrimesCampaign(requester)
    const other = await (await newVisitor())()
    await agree(other)
    await waitForHeadline(other, 'This invitation is full')
    const { id, code } = await requester.client.createInvitation({ ...INVITATION, private: {} })
    await expect
      .poll(async () => (await other.goto(`${origin}/${id.slice(0, 8)}/?${Date.now()}#${code}`))?.status())
      .toBe(200)
    await waitForHeadline(other, 'This tab is computing')
  })
})
