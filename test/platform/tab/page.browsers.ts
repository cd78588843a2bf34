/** The page on a static website, for a requester behind a relay. Screenshots go to dist/screenshots. */

import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { extname, join } from 'node:path'
import type { Page } from 'playwright-core'
import { expect, it, onTestFinished } from 'vitest'
import { findAccessibilityViolations } from '../../fixtures/browser/chromium.ts'
import { findHiddenText } from '../../fixtures/browser/hidden-text.ts'
import { grantTestConsent } from '../../fixtures/mesh.ts'
import { BROWSERS, type BrowserName, launchBrowser } from './launch.ts'
import { createFixture, invite, PURPOSE, runLua, startServer, tcpAddresses } from './project.ts'
import {
  agree,
  countFinishedTasks,
  EMPTY_STORAGE,
  listStorage,
  press,
  stopAndErase,
  waitForHeadline,
} from './visitor.ts'

const TYPES: Record<string, string> = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' }
const SCREENS = { phone: { width: 360, height: 740 }, desktop: { width: 1100, height: 800 } }
/** A battery and a connection that the test controls. */
const DEVICE = `
  const battery = Object.assign(new EventTarget(), { charging: false })
  navigator.getBattery = async () => battery
  Object.defineProperty(navigator.connection, 'type', { value: 'cellular' })
  globalThis.setCharging = (charging) => Object.assign(battery, { charging }).dispatchEvent(new Event('chargingchange'))`

/** Publishes an invitation page in a folder of a web server that sends no special headers, and opens the poster's address. */
async function publish(browser: BrowserName = 'Chromium', ...options: string[]) {
  const mesh = createFixture()
  const relay = await startServer(mesh, 'relay')
  const requester = await mesh.host('requester', tcpAddresses(relay), { network: 'public' })
  await expect.poll(async () => (await requester.client.status()).addresses.join()).toContain('p2p-circuit')
  const site = join(mesh.directory, 'help')
  const poster = await invite(mesh, '--page', site, '--url', 'https://lab.example/help/', ...options)
  const server = createServer(({ url = '/' }, response) => {
    const file = join(mesh.directory, url.replace(/\/$/, '/index.html'))
    response.setHeader('content-type', TYPES[extname(file)] ?? 'application/octet-stream')
    readFile(file).then(
      (content) => response.end(content),
      () => response.writeHead(404).end(),
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const page = await (await launchBrowser(browser)).newPage()
  const { port } = server.address() as AddressInfo
  await page.goto(poster.url.replace('https://lab.example', `http://127.0.0.1:${port}`))
  return { mesh, requester, site, page }
}

async function inspect(page: Page, name: string): Promise<void> {
  for (const [screen, size] of Object.entries(SCREENS)) {
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.setViewportSize(size)
      await page.emulateMedia({ colorScheme })
      await page.screenshot({
        path: `dist/screenshots/tab-${name}-${screen}-${colorScheme}.png`,
        fullPage: true,
      })
      expect(await findHiddenText(page)).toEqual([])
      expect(await findAccessibilityViolations(page)).toEqual([])
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(size.width)
    }
  }
}

it.each(BROWSERS)('DSK-3 %s computes from a static website, through a relay', async (browser) => {
  const { mesh, page } = await publish(browser)
  await agree(page)
  await waitForHeadline(page, 'Waiting for work')
  await page.reload()
  await waitForHeadline(page, 'Waiting for work')
  await runLua(mesh, { tasks: 2 })
  await stopAndErase(page)
  expect(await listStorage(page)).toEqual(EMPTY_STORAGE)
})

it("DSK-3 refuses Android's in-app browser before the terms, and elsewhere has the progress in its title", async () => {
  const { page } = await publish()
  const inApp = await page.context().newPage()
  await inApp.addInitScript(
    `Object.defineProperty(navigator, 'userAgent', { value: 'Mozilla/5.0 (Linux; Android 14; wv)' })`,
  )
  await inApp.goto(page.url())
  await press(inApp, 'Help in this tab')
  await waitForHeadline(inApp, 'This browser cannot help')
  await inApp.close()
  await agree(page)
  await waitForHeadline(page, 'Waiting for work')
  await expect.poll(() => page.title()).toContain('Finished tasks: 0')
  await stopAndErase(page)
  await expect.poll(() => page.title()).toBe('Ended and erased. Askee')
})

it('DSK-3 two tabs that agree at once on a static website become one volunteer', async () => {
  const { page } = await publish()
  const pages = [page, await page.context().newPage()]
  await pages[1]?.goto(page.url())
  const pressInBoth = async (name: string) => {
    for (const one of pages) await one.getByRole('button', { name }).dispatchEvent('click')
  }
  await pressInBoth('Help in this tab')
  await pressInBoth('Agree and start')
  await expect
    .poll(async () => (await Promise.all(pages.map((one) => one.innerText('h1')))).sort())
    .toEqual([expect.stringContaining('Another tab is'), expect.stringContaining('Waiting for work')])
})

it('CON-1 pauses on battery and mobile data, asks before a large download, and is accessible', async () => {
  const { mesh, page } = await publish()
  await page.addInitScript(DEVICE)
  await inspect(page, 'offer')
  await press(page, 'Help in this tab')
  await page.getByText('Full terms').click()
  await inspect(page, 'terms')
  await press(page, 'Agree and start')
  await waitForHeadline(page, 'Paused on battery')
  void runLua(mesh, { tasks: 100, millions: 4, sharedBytes: 60_000_000 })
  await page.evaluate('setCharging(true)')
  await waitForHeadline(page, 'Paused on a metered connection')
  await press(page, 'Work anyway')
  await waitForHeadline(page, 'The work needs a download')
  await inspect(page, 'download')
  expect(await countFinishedTasks(page)).toBe(0)
  await press(page, 'Download')
  await waitForHeadline(page, 'This tab is computing')
  await page.getByText(/\b[1-9]\d? of 100 tasks done/).waitFor()
  await inspect(page, 'working')
  await page.evaluate('setCharging(false)')
  // The runner ends, and only the node remains.
  await expect.poll(() => page.workers().length).toBe(1)
  await stopAndErase(page)
  await inspect(page, 'erased')
})

it('SBX-3 a runner has no network or storage, and an agent takes over when its tab is closed', async () => {
  const { mesh, requester, page } = await publish()
  await agree(page)
  await waitForHeadline(page, 'Waiting for work')
  const globals = await page.evaluate(`(async () => {
    const probe = ';postMessage(["fetch", "WebSocket", "navigator", "indexedDB", "Worker", "Atomics"].filter((name) => name in self))'
    const script = new Blob([await (await fetch('tab-runner.js')).text(), probe], { type: 'text/javascript' })
    return new Promise((resolve) => (new Worker(URL.createObjectURL(script)).onmessage = ({ data }) => resolve(data)))
  })()`)
  expect(globals).toEqual(['Atomics'])

  const agent = await mesh.host('agent', requester.addresses.slice(0, 1))
  const finished = runLua(mesh, { tasks: 2, millions: 15 })
  await waitForHeadline(page, 'This tab is computing')
  await page.close()
  const closed = performance.now()
  await grantTestConsent(agent, requester, { purpose: PURPOSE })
  await finished
  console.log(
    `The campaign ended ${((performance.now() - closed) / 1000).toFixed(0)} s after its tab was closed.`,
  )
})

it('WSM-1 a browser that fails the self-test gets an explanation, offers nothing and keeps nothing', async () => {
  const { requester, site, page } = await publish()
  const answers = join(site, 'tab-self-test.json')
  const original = readFileSync(answers, 'utf8')
  writeFileSync(answers, original.replace(' null ', ' null 1'))
  await agree(page)
  await waitForHeadline(page, 'This browser computes slightly differently')
  await inspect(page, 'refused')
  expect(await listStorage(page)).toEqual(EMPTY_STORAGE)
  expect((await requester.client.status()).peers).toHaveLength(1)
})

it('CON-1 a tab grants nothing for a withdrawn invitation', async () => {
  const { requester, page } = await publish()
  await requester.client.withdrawInvitation(String((await requester.client.invitations())[0]?.id))
  await agree(page)
  await waitForHeadline(page, 'This invitation was withdrawn')
  expect(await listStorage(page)).toEqual(EMPTY_STORAGE)
})

it('DSK-3 askee serve --no-tab turns the offer off', async () => {
  const mesh = createFixture()
  await startServer(mesh, 'requester', '--no-tab')
  const page = await (await launchBrowser('Chromium')).newPage()
  await page.goto((await invite(mesh)).url)
  await page.getByRole('link', { name: 'Open in Askee' }).waitFor()
  expect(await page.getByText('Help in this tab').count()).toBe(0)
})

it('DSK-3 askee invite create --no-tab turns the offer off', async () => {
  const { page } = await publish('Chromium', '--no-tab')
  await page.getByRole('link', { name: 'Open in Askee' }).waitFor()
  expect(await page.getByText('Help in this tab').count()).toBe(0)
})
