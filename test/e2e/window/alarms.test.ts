import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { hostWithScriptedAlarms, listAlarmSubjects, type ScriptedAlarms } from '../../fixtures/alarms.ts'
import {
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import { findHiddenText } from '../../fixtures/browser/hidden-text.ts'
import {
  openDashboardPage,
  releaseBrowserWindows,
  saveScreenshot,
  scrollsSideways,
} from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type HostedAgent } from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
let browser: Browser
let project: HostedAgent
let alarms: ScriptedAlarms

const press = (page: Page, label: string): Promise<void> => page.click(`main button:text-is("${label}")`)

function openEachKind(): void {
  for (const [kind, node] of listAlarmSubjects(alarms.agent.node, project.node)) alarms.open(kind, node)
}

describe.skipIf(!isChromiumInstalled)('alarms in the window (needs Chromium at /usr/bin/chromium)', () => {
  beforeAll(async () => {
    project = await mesh.host('project')
    alarms = await hostWithScriptedAlarms(() => mesh.host('volunteer'))
    const { client } = alarms.agent
    const terms = { name: 'Reef Atlas', purpose: 'Mapping coral reefs' }
    const { link } = await project.client.createInvitation({ ...terms, kinds: ['scientific-compute'] })
    const { id: consent } = await client.join(link)
    await client.agree(consent, (await client.review(consent, {})).textDigest)
    browser = await openChromium()
  })
  afterEach(async () => {
    alarms.closeAll()
    await releaseBrowserWindows(browser)
  })
  afterAll(async () => {
    await browser?.close()
    await mesh.stop()
  })

  it('BEH-7 the steps after a theft stay in view once the alarm is confirmed, and lead to the manual', async () => {
    alarms.open('key-use', alarms.agent.node)
    const page = await openDashboardPage(alarms.agent, browser)
    await press(page, 'It was not me: pause all work')
    expect(await page.innerText('.open-alarm.answered')).toContain('askee keys emergency')
    expect(alarms.answers.at(-1)).toEqual(['key-use', 'real'])
    await saveScreenshot(page, 'alarm-confirmed')
    await page.click('a:text-is("What to do after a theft")')
    await page.getByRole('heading', { name: 'A computer or its keys were stolen' }).waitFor()
  })

  it('BEH-7 every kind of alarm is accessible, and shows its evidence as text', async () => {
    openEachKind()
    const page = await openDashboardPage(alarms.agent, browser)
    const buttons = await Promise.all(
      (await page.locator('.open-alarm').all()).map((one) => one.getByRole('button').count()),
    )
    expect(buttons).toEqual(
      listAlarmSubjects(project.node, project.node).map(([kind]) => (kind === 'backup' ? 0 : 2)),
    )
    await page.click('.open-alarm summary')
    expect(await page.innerText('.open-alarm details')).toContain('<b>untrusted</b>')
    await saveScreenshot(page, 'alarm-kinds')
    expect(await findAccessibilityViolations(page)).toEqual([])
  })

  it('BEH-7 every kind of alarm fits a phone in German', async () => {
    openEachKind()
    const page = await openDashboardPage(alarms.agent, browser, 'now', {
      locale: 'de',
      viewport: { width: 360, height: 720 },
    })
    await saveScreenshot(page, 'alarm-kinds-german')
    expect(await findHiddenText(page)).toEqual([])
    expect(await scrollsSideways(page)).toBe(false)
  })
})
