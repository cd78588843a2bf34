import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'
import { isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { openDashboardPage, saveScreenshot } from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type InProcessAgent } from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
let browser: Browser
let agent: InProcessAgent

/** Restarts the same node on another port, as after an update or a crash. */
async function startAgain(): Promise<void> {
  agent = await mesh.host('agent')
}

const portOf = (page: Page): number => Number(new URL(page.url()).port)

/** Shortens the window's reconnect interval from 3 s to 100 ms. */
const speedUpReconnects = (page: Page): Promise<unknown> =>
  page.evaluate('{ const wait = setTimeout; window.setTimeout = (act, ms) => wait(act, ms / 30) }')

describe.skipIf(!isChromiumInstalled)(
  'a dashboard whose agent is down (needs Chromium at /usr/bin/chromium)',
  () => {
    beforeAll(async () => {
      browser = await openChromium()
      await startAgain()
    })
    afterEach(async () => {
      // Open windows would keep trying to reconnect.
      await Promise.all(browser.contexts().map((context) => context.close()))
    })
    afterAll(async () => {
      await browser?.close()
      await mesh.stop()
    })

    it('DSH-1 DSH-2 says that the agent does not answer, and reconnects after a restart, even in a duplicated tab', async () => {
      const first = await openDashboardPage(agent, browser)
      const copy = await browser.newPage({ locale: 'en' })
      const stored = await first.evaluate(() => sessionStorage.getItem('askee.session'))
      await copy.addInitScript(
        `sessionStorage.getItem('askee.session') ?? sessionStorage.setItem('askee.session', '${stored}')`,
      )
      await copy.goto(first.url())
      await copy.waitForSelector('h1:has-text("Lend your idle computer to research")')
      // A reload while the agent is running keeps the session.
      await first.reload()
      await first.waitForSelector('h1:has-text("Lend your idle computer to research")')
      const port = portOf(first)
      await Promise.all([first, copy].map(speedUpReconnects))
      await agent.stop()
      await Promise.all([first, copy].map((page) => page.waitForSelector('h1:has-text("has not answered")')))
      await saveScreenshot(first, 'gone')
      await startAgain()
      for (const page of [first, copy]) {
        await page.waitForSelector('h1:has-text("Lend your idle computer to research")')
        expect(portOf(page)).not.toBe(port)
      }
    })

    it('DSH-2 explains how to reopen the window after a reload while the agent was down', async () => {
      const page = await openDashboardPage(agent, browser)
      await agent.stop()
      await page.reload().catch(() => undefined)
      await startAgain()
      // Chromium reloads a failed page by itself once the server responds.
      await page.reload().catch(() => undefined)
      await page.waitForSelector('h1:has-text("This window is not connected.")')
      expect(await page.textContent('main')).toContain('askee ui')
    })

    it('DIS-4 shows the invitation whose link was passed to askee ui', async () => {
      const project = await mesh.host('project')
      const { link } = await project.client.createInvitation({
        purpose: 'Count owls.',
        kinds: ['data-processing'],
      })
      const { stdout } = await askee(['ui', link, '--json', '--data', join(mesh.directory, 'agent')])
      const page = await browser.newPage({ locale: 'en' })
      await page.goto(JSON.parse(stdout).url)
      await page.waitForSelector('text=Count owls.')
    })

    it('DSH-1 reports that the user stopped Askee, and how to start it again', async () => {
      const page = await openDashboardPage(agent, browser, 'settings')
      await speedUpReconnects(page)
      await page.click('button:text-is("Quit Askee")')
      await page.waitForSelector('h1:has-text("You quit Askee.")')
      expect(await page.textContent('main')).toContain('askee start')
      expect(await page.textContent('main')).not.toMatch(/fetch|answer/)
      await agent.stop()
      await startAgain()
      await page.waitForSelector('.screen[data-screen="settings"] h1')
    })
  },
)
