import type { Browser } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type CatalogNode, readCatalog, WINDOW_AREAS } from '../../../apps/dashboard/scripts/catalogs.ts'
import { LANGUAGES } from '../../../apps/dashboard/src/i18n/languages.ts'
import { isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import {
  DASHBOARD_SCREENS,
  openDashboardPage,
  saveScreenshot,
  scrollsSideways,
} from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, grantTestConsent, type InProcessAgent } from '../../fixtures/mesh.ts'

/** Puts each message in brackets, and makes it a third longer, as many translations are. */
function toPseudoLocale(node: CatalogNode): unknown {
  if (typeof node === 'string') return `⟦${node}${' ··'.repeat(node.length / 9)}⟧`
  if (Array.isArray(node)) return node.map(toPseudoLocale)
  return Object.fromEntries(Object.entries(node).map(([key, child]) => [key, toPseudoLocale(child)]))
}

/** The page's texts and labels, except commands, names and what is marked as English. */
const READ_TEXTS = `(() => {
  const copy = document.getElementById('app').cloneNode(true)
  for (const element of copy.querySelectorAll('code, [lang=en], #language, #workload')) element.remove()
  const labels = [...copy.querySelectorAll('[aria-label]')].map((element) => element.getAttribute('aria-label'))
  const walker = document.createTreeWalker(copy, NodeFilter.SHOW_TEXT)
  while (walker.nextNode()) labels.push(walker.currentNode.data)
  return labels
})()`

const PHONE = { width: 390, height: 800 }
const mesh = new AgentMeshFixture()
let browser: Browser
let agent: InProcessAgent
let screens: string[]

describe.skipIf(!isChromiumInstalled)('languages of the window (needs Chromium at /usr/bin/chromium)', () => {
  beforeAll(async () => {
    agent = await mesh.host('agent')
    browser = await openChromium()
    const { link } = await (await mesh.host('project')).client.createInvitation({
      purpose: '1',
      name: '2',
      kinds: ['ml-training'],
    })
    await agent.client.createInvitation({ purpose: '3', kinds: ['ml-training'] })
    const consents = [
      (await agent.client.join(link)).id,
      await grantTestConsent(agent, agent, { purpose: '4' }),
    ]
    screens = [...DASHBOARD_SCREENS, ...consents.map((id) => `consent/${id}`)]
  })
  afterAll(async () => {
    await browser?.close()
    await mesh.stop()
  })

  it('DSK-5 take every word from the language files, and leave room for longer ones', async () => {
    // Chinese dates and units have no Latin words.
    const page = await openDashboardPage(agent, browser, 'now', { locale: 'zh', viewport: PHONE })
    await page.route('**/messages-zh.json', (route) =>
      route.fulfill({ json: toPseudoLocale(readCatalog(WINDOW_AREAS, 'en')) }),
    )
    await page.reload()
    const problems: string[] = []
    for (const screen of screens) {
      await page.evaluate(`location.hash = '${screen}'`)
      await page.waitForSelector(`.screen[data-screen="${screen.split('/')[0]}"] h1:has-text("⟦")`)
      if (screen === screens.at(-2)) await page.waitForSelector('.essentials')
      for (const text of await page.evaluate<string[]>(READ_TEXTS)) {
        const rest = text.replace(/⟦.*⟧|Askee|Mbit/gs, '').replace(agent.node.slice(-8), '')
        if (/[a-z]{4}/i.test(rest)) problems.push(`${screen}: ${rest}`)
      }
      if (await scrollsSideways(page)) problems.push(`${screen} is too wide`)
    }
    expect(problems).toEqual([])
  })

  it.each(Object.keys(LANGUAGES).filter((code) => code !== 'en'))(
    'DSK-5 state in %s that the English terms are binding, and that a machine translated them',
    async (code) => {
      const common = { ...readCatalog(WINDOW_AREAS, 'en'), ...readCatalog(WINDOW_AREAS, code) }
      const page = await openDashboardPage(agent, browser, screens.at(-2), { locale: code, viewport: PHONE })
      await page.waitForSelector('.essentials')
      const note = await page.textContent('.translation')
      expect(note?.trim()).toBe(`${common.binding} ${common.machineTranslated}`)
      expect(await page.textContent('nav')).toContain(common.machineTranslated)
      expect(await scrollsSideways(page)).toBe(false)
      await saveScreenshot(page, `consent-${code}`)
      await page.context().close()
    },
  )
})
