import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { findProblemsOnAllScreens, openDashboardPage } from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, grantTestConsent, type InProcessAgent } from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
let browser: Browser
let agent: InProcessAgent

describe.skipIf(!isChromiumInstalled)('the dashboard (needs Chromium at /usr/bin/chromium)', () => {
  beforeAll(async () => {
    agent = await mesh.host('agent')
    browser = await openChromium()
  })
  afterAll(async () => {
    await browser?.close()
    await mesh.stop()
  })

  it('DSH-1 has no accessibility violations on any screen in dark mode and on a phone', async () => {
    const pageOptions = { colorScheme: 'dark', viewport: { width: 390, height: 800 } }
    const page = await openDashboardPage(agent, browser, 'now', pageOptions)
    expect(await findProblemsOnAllScreens(page, '-dark-small')).toEqual([])
    await page.close()
  })

  it('DSH-1 makes no requests and does not render while hidden', async () => {
    const page = await openDashboardPage(agent, browser)
    const asked: string[] = []
    page.on('request', (request) => asked.push(request.url()))
    const see = (state: 'hidden' | 'visible'): Promise<unknown> =>
      page.evaluate(`Object.defineProperty(document, 'hidden', { configurable: true, value: ${state === 'hidden'} })
        document.dispatchEvent(new Event('visibilitychange'))`)
    await see('hidden')
    // Requests that started earlier may still complete.
    const askedInASecond = async (): Promise<number> => {
      asked.length = 0
      await page.waitForTimeout(1000)
      return asked.length
    }
    await expect.poll(askedInASecond).toBe(0)
    await grantTestConsent(agent, agent)
    // A second window shows that the event has been delivered by now.
    const other = await openDashboardPage(agent, browser)
    await other.waitForSelector('h1:has-text("Your computer waits")')
    expect([asked, await page.textContent('main h1')]).toEqual([[], 'Lend your idle computer to research.'])
    await see('visible')
    await page.waitForSelector('h1:has-text("Your computer waits")')
    await agent.client.revokeAll('a test')
    // The page updates without interaction, because the agent pushed the event.
    await page.waitForSelector('h1:has-text("Nobody may use this computer")')
  })

  it('DSH-1 reports the lost agent after kill -9, and recovers when it restarts', async () => {
    const other = await mesh.start('other')
    const page = await openDashboardPage(other, browser)
    await other.kill()
    await page.waitForSelector('h1:has-text("has not answered")')
    await mesh.host('other')
    await page.waitForSelector('h1:has-text("Lend your idle computer to research")')
  })

  it('SIM-1 runs a simulation that shows results live and identifies the cheating node', async () => {
    // Use a real `askee agent` process, because only that command provides the simulator.
    const page = await openDashboardPage(await mesh.start('simulating'), browser, 'simulation')
    await page.click('text=Or choose the cheats yourself')
    await page.click('button:text-is("Start")')
    await page.waitForSelector('.ballots tbody tr', { timeout: 300_000 })
    await page.waitForSelector('h1:has-text("1 computer lied and was caught.")', { timeout: 300_000 })
    expect(await page.textContent('main')).toContain('Every accepted result is right')
    expect(await page.locator('.ballots tr[data-state="accepted"]').count()).toBe(16)
  })
})
