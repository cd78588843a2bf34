import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { extract } from '@electron-internal/extract-zip'
import type { Browser, Download, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import {
  collectPageErrors,
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import {
  openDashboardPage,
  releaseBrowserWindows,
  SCREENSHOT_DIRECTORY,
  saveScreenshot,
} from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type InProcessAgent } from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const PURPOSE = 'Count whales in recordings of the "North Sea".'
/**
 * The purpose as the dashboard shows it, in quotation marks. Double quotes in the purpose become single ones, so that they cannot
 * end the quotation.
 */
const SHOWN = PURPOSE.replaceAll('"', "'")
/** Two task inputs: UTF-8 text, and bytes that are not valid text. */
const INPUTS = [Buffer.from('whale, größer\n'), Buffer.from([0xff, 0xfe, 0x00])]

const mesh = new AgentMeshFixture()
let modules: CompiledTestModules
let browser: Browser
let requester: InProcessAgent
let volunteer: InProcessAgent

const heading = (page: Page): Promise<string | null> => page.textContent('main h1')

/** Clicks the button and returns the resulting download. */
async function savedBy(page: Page, button: string): Promise<{ download: Download; path: string }> {
  const [download] = await Promise.all([page.waitForEvent('download'), page.click(button)])
  const path = join(mesh.directory, download.suggestedFilename())
  await download.saveAs(path)
  return { download, path }
}

/** Drops a file on the page, as native drag and drop would. */
async function dropFile(page: Page, path: string): Promise<void> {
  const box = await (await page.waitForSelector('.drop')).boundingBox()
  if (box === null) throw new Error('there is no place to drop it')
  const session = await page.context().newCDPSession(page)
  const at = { x: box.x + box.width / 2, y: box.y + 20 }
  const data = { items: [], files: [path], dragOperationsMask: 1 }
  for (const type of ['dragEnter', 'dragOver', 'drop'] as const) {
    await session.send('Input.dispatchDragEvent', { type, ...at, data })
  }
  await session.detach()
}

describe.skipIf(!isChromiumInstalled)(
  'the dashboard of a requester (needs Chromium at /usr/bin/chromium)',
  () => {
    beforeAll(async () => {
      if (SCREENSHOT_DIRECTORY !== undefined) mkdirSync(SCREENSHOT_DIRECTORY, { recursive: true })
      modules = await compileModules(['echo'])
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

    it('DIS-4 saves an invitation as a QR image, which a volunteer can open by dropping or pasting it', async () => {
      const page = await openDashboardPage(requester, browser, 'invite')
      const complaints = collectPageErrors(page)
      await page.click('button:text-is("Make the invitation")')
      await page.waitForSelector('text=Write what it is for, and choose a kind of work.')
      expect(await requester.client.invitations()).toEqual([])
      await page.fill('#purpose', `  ${PURPOSE} `)
      await page.fill('#name', 'Whale <i>Watch</i>')
      await page.click('button:text-is("Make the invitation")')
      await page.waitForSelector(`text=“${SHOWN}”`)
      // Its agent listens on loopback alone.
      await page.waitForSelector('text=Only this computer can use this code.')
      expect(await requester.client.invitations()).toMatchObject([{ purpose: PURPOSE }])
      expect(await findAccessibilityViolations(page)).toEqual([])
      await saveScreenshot(page, 'invited')
      const { path } = await savedBy(page, 'button:text-is("Save picture")')

      const other = await openDashboardPage(volunteer, browser, 'join')
      await dropFile(other, path)
      await other.waitForSelector('text=Nothing runs unless you agree.')
      expect(await heading(other)).toContain('“Whale <i>Watch</i>”')

      await other.evaluate(`location.hash = 'join'`)
      await other.waitForSelector('.drop')
      // The title and the paste listener are both set after the screen is painted.
      await expect.poll(() => other.title()).toContain(await heading(other))
      await other.context().grantPermissions(['clipboard-read', 'clipboard-write'])
      await other.evaluate(`navigator.clipboard.write([new ClipboardItem({ 'image/png': new Blob(
      [Uint8Array.from(atob('${readFileSync(path).toString('base64')}'), (sign) => sign.charCodeAt(0))],
      { type: 'image/png' },
    ) })])`)
      await other.keyboard.press('Control+V')
      await other.waitForSelector('text=Nothing runs unless you agree.')
      expect(await other.textContent('main')).toContain(`“${SHOWN}”`)
      await other.click('button:text-is("Agree")')
      await other.waitForSelector('h1:has-text("waits for work")')
      expect(complaints).toEqual([])
    })

    it('DSH-1 shows the requester a campaign’s results, and shows the volunteer what it contributed', async () => {
      const block = (bytes: Uint8Array) => requester.client.putBlock(bytes)
      const { id } = await requester.client.submit({
        purpose: PURPOSE,
        kind: 'scientific-compute',
        module: await block(readFileSync(modules.path('echo'))),
        inputs: await Promise.all(INPUTS.map(block)),
        resources: { fuel: '1000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 60_000 },
        f: 0,
        deadlineMs: 600_000,
        minReputation: 0,
      })
      const page = await openDashboardPage(requester, browser, `campaign/${id}`)
      const complaints = collectPageErrors(page)
      await page.waitForSelector('h1:has-text("is 100 % done")')
      expect(await findAccessibilityViolations(page)).toEqual([])
      await saveScreenshot(page, 'campaign')
      const { path } = await savedBy(page, 'button:text-is("Save 2 results")')
      const dir = join(mesh.directory, 'saved')
      await extract(path, { dir })
      expect(['0.out', '1.out'].map((name) => readFileSync(join(dir, name)))).toEqual(INPUTS)

      const other = await openDashboardPage(volunteer, browser, 'impact')
      await other.waitForSelector('text=Your computer has finished 2 tasks for others.')
      await other.waitForSelector('h2:has-text("Whale <i>Watch</i>")')
      await other.waitForSelector('text=/Less than 1 Wh\\..*5 W .* to 15 W/')
      expect(await findAccessibilityViolations(other)).toEqual([])
      await saveScreenshot(other, 'impact-worked')
      expect(complaints).toEqual([])
    })

    it('DSH-1 shows why tasks failed and which option would prevent the failure', async () => {
      const [{ id } = { id: '' }] = await requester.client.campaigns()
      const work = await requester.client.campaignTasks(id, { limit: 1 })
      const group = (cause: string, code: string, indexes: number[], more?: object) => ({
        ...{ cause, code, isFinal: true, count: indexes.length, ...more },
        tasks: indexes.map((index) => ({ index })),
      })
      const failures = [
        group('time', 'fault/wall-time', [1, 2], {
          cpuTimeMs: 7_200_000,
          advice: ['to allow more: --time 4h.'],
        }),
        group('volunteer-memory', 'fault/memory', [3], { isFinal: false }),
        group('time', 'out-of-fuel', [4], { advice: ['Allow more work with --fuel.'] }),
      ]
      const campaigns = [{ ...work.campaigns[0], state: 'running', stalled: 'volunteers-paused' }]
      const page = await openDashboardPage(requester, browser, 'campaigns')
      await page.route(`**/v1/campaigns/${id}/tasks?*`, (route) =>
        route.fulfill({
          json: { ...work, campaigns, failures, tasks: [{ ...work.tasks[0], corrected: true }] },
        }),
      )
      await page.evaluate(`location.hash = 'campaign/${id}'`)
      await page.waitForSelector('text=Failed tasks')
      expect(await page.locator('.failures li').allTextContents()).toEqual([
        expect.stringMatching(/^Out of time.*--time 4h.*Tasks 1, 2\./),
        expect.stringMatching(/^Volunteers allow too little memory.*Task 3\. Waiting for another attempt/),
        expect.stringMatching(/^Out of time.*--fuel.*Task 4\./),
      ])
      expect(await page.textContent('main')).toContain('Your volunteers are paused')
      expect(await page.textContent('.task-list li:has(button:text-is("0"))')).toContain(
        'a wrong result was corrected',
      )
      expect(await findAccessibilityViolations(page)).toEqual([])
      await saveScreenshot(page, 'campaign-failed')
    })

    it('DIS-4 opens a pasted link that an email client wrapped and quoted', async () => {
      const { link } = await requester.client.createInvitation({ purpose: PURPOSE, kinds: ['ml-training'] })
      const page = await openDashboardPage(volunteer, browser, 'join')
      await page.fill('#link', `Ada wrote:\n${`<${link}>`.replace(/.{1,72}/g, '> $&\n')}>\n> Thanks`)
      await saveScreenshot(page, 'join-quoted')
      await page.press('#link', 'Enter')
      await page.waitForSelector('text=Nothing runs unless you agree.')
      expect(await page.locator('.limits select').count()).toBe(7)
      expect(await page.textContent('main')).not.toContain('Reputation')

      await page.evaluate("location.hash = 'join'")
      const choose = (content: string) =>
        page.setInputFiles('input[type=file]', {
          name: 'mail',
          mimeType: 'text/plain',
          buffer: Buffer.from(content),
        })
      await choose('%PDF-1.7\0')
      await page.waitForSelector('text=Askee cannot read this file')
      await choose(link.slice(0, -9))
      await page.waitForSelector('text=An address is mistyped or cut off')
      await saveScreenshot(page, 'join-cut-off')
    })

    it('SIM-1 starts a simulation with the number of faulty nodes that it shows', async () => {
      const page = await openDashboardPage(requester, browser, 'simulation')
      await page.route('**/v1/simulations', (route) => route.abort())
      await page.click('text=Or choose the cheats yourself')
      await page.selectOption('#faulty', { label: '2' })
      await page.selectOption('#nodes', { label: '3' })
      expect(await page.textContent('#faulty option:checked')).toBe('1')
      const [request] = await Promise.all([
        page.waitForRequest('**/v1/simulations'),
        page.click('button:text-is("Start")'),
      ])
      expect(request.postDataJSON()).toMatchObject({ nodes: 3, faulty: 1 })
    })
  },
)
