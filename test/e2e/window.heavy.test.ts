import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { isChromiumHere, openChromium } from './browser/chromium.ts'
import { hindrancesOnScreens, windowOf } from './browser/window.ts'
import { grant, type HostedAgent, TestMesh } from './mesh.ts'

const mesh = new TestMesh()
let browser: Browser
let agent: HostedAgent

describe.skipIf(!isChromiumHere)('the window, at length (needs Chromium at /usr/bin/chromium)', () => {
  beforeAll(async () => {
    agent = await mesh.host('agent')
    browser = await openChromium()
  })
  afterAll(async () => {
    await browser?.close()
    await mesh.stop()
  })

  it('DSH-1 hinders nobody on any screen in the dark and on a phone', async () => {
    const look = { colorScheme: 'dark', viewport: { width: 390, height: 800 } }
    const page = await windowOf(agent, browser, 'now', look)
    expect(await hindrancesOnScreens(page, '-dark-small')).toEqual([])
    await page.close()
  })

  it('DSH-1 asks nothing and draws nothing while nobody can see it', async () => {
    const page = await windowOf(agent, browser)
    const asked: string[] = []
    page.on('request', (request) => asked.push(request.url()))
    const see = (state: 'hidden' | 'visible'): Promise<unknown> =>
      page.evaluate(`Object.defineProperty(document, 'hidden', { configurable: true, value: ${state === 'hidden'} })
        document.dispatchEvent(new Event('visibilitychange'))`)
    await see('hidden')
    // What was begun before is still asked.
    const askedInASecond = async (): Promise<number> => {
      asked.length = 0
      await page.waitForTimeout(1000)
      return asked.length
    }
    await expect.poll(askedInASecond).toBe(0)
    await grant(agent, agent)
    // The news would have been there by then: another window has it.
    const other = await windowOf(agent, browser)
    await other.waitForSelector('h1:has-text("Your computer waits")')
    expect([asked, await page.textContent('main h1')]).toEqual([[], 'Nobody may use this computer.'])
    await see('visible')
    await page.waitForSelector('h1:has-text("Your computer waits")')
    await agent.client.revokeAll('a test')
    // Seen without a touch: the agent told it.
    await page.waitForSelector('h1:has-text("Nobody may use this computer")')
  })

  it('DSH-1 says that its agent is gone after kill -9, and goes on when it is back', async () => {
    const other = await mesh.start('other')
    const page = await windowOf(other, browser)
    await other.kill()
    await page.waitForSelector('h1:has-text("has not answered")')
    await mesh.host('other')
    await page.waitForSelector('h1:has-text("Nobody may use this computer")')
  })

  it('SIM-1 starts real agents, shows answers as they arrive, and finds the liar', async () => {
    // As `askee agent`: it is the command that gives an agent its simulator.
    const page = await windowOf(await mesh.start('simulating'), browser, 'simulation')
    await page.click('button:text-is("Start")')
    await page.waitForSelector('.votes tbody tr', { timeout: 300_000 })
    await page.waitForSelector('h1:has-text("1 computer lied and was caught.")', { timeout: 300_000 })
    expect(await page.textContent('main')).toContain('Every accepted result is right')
    expect(await page.locator('.votes tbody tr:has-text("confirmed")').count()).toBe(16)
  })
})
