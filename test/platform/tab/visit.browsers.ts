/** Visits to `askee serve`, over HTTPS and secure WebSockets. */
import type { ControlClient } from '@askee/client'
import { readLinkFromFile } from '@askee/discovery/pictures'
import type { Page } from 'playwright-core'
import { describe, expect, it, onTestFinished } from 'vitest'
import { raiseSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import { DOMAIN } from '../../../packages/server/test/support.ts'
import { recordFigure } from '../../bench/record-figure.ts'
import { grantTestConsent } from '../../fixtures/mesh.ts'
import { BROWSERS, launchBrowser } from './launch.ts'
import { createFixture, invite, PURPOSE, runLua, startServer, tcpAddresses } from './project.ts'
import {
  agree,
  countFinishedTasks,
  EMPTY_STORAGE,
  listStorage,
  stopAndErase,
  waitForHeadline,
} from './visitor.ts'

const TIMED_MILLIONS = 20
const SAMPLE_MILLIONS = 8
/** A tab saves a task every 10 to 20 seconds. */
const CHECKPOINT_SECONDS = 20
const LONG_TASK_SECONDS = 90

/** Returns the seconds from the submission of the next campaign to its end. */
async function timeCampaign(client: ControlClient, run: () => Promise<void>): Promise<number> {
  const finished = run()
  const running = async () => (await client.status()).campaigns.running
  await expect.poll(running, { interval: 100 }).toHaveLength(1)
  const begun = performance.now()
  await expect.poll(running, { interval: 100 }).toHaveLength(0)
  const seconds = (performance.now() - begun) / 1000
  await finished
  return seconds
}

/** The computing time that the page shows for its first task, once it shows one. */
async function readTaskSeconds(page: Page): Promise<number> {
  return Number.parseInt(
    await page
      .locator('li', { hasText: /^Task 1.*second/ })
      .locator('.number')
      .innerText(),
    10,
  )
}

describe.each(BROWSERS)('%s', (browser) => {
  it('DSK-3 goes from the poster’s code to verified results, beside an agent and a liar', async () => {
    const mesh = createFixture()
    onTestFinished(raiseSandboxPriority())
    const server = await startServer(mesh)
    await invite(mesh)
    const direct = tcpAddresses(server)
    const [agent, liar] = [await mesh.host('agent', direct), await mesh.hostLiar('liar', direct)]
    for (const volunteer of [agent, liar]) await grantTestConsent(volunteer, server, { purpose: PURPOSE })
    const page = await (await launchBrowser(browser)).newPage()
    await page.goto(`https://${DOMAIN}/poster.html`)
    const address = readLinkFromFile(await page.locator('.code').screenshot())

    await page.goto(address)
    await agree(page)
    await waitForHeadline(page, 'Waiting for work')
    await runLua(mesh, { tasks: 12, f: 1 })
    const { accused, credit } = await server.client.campaign(String((await server.client.campaigns())[0]?.id))
    expect(new Set(accused.map(({ node }) => node))).toEqual(new Set([liar.node]))
    const tabs = Object.keys(credit).filter((node) => ![agent.node, liar.node, server.node].includes(node))
    expect(tabs).toHaveLength(1)

    await stopAndErase(page)
    expect(await listStorage(page)).toEqual(EMPTY_STORAGE)
    await expect.poll(async () => (await server.client.volunteers()).totals.states['consent-ended']).toBe(1)
  })

  it('DSK-3 starts its first task, and reports its speed', async () => {
    const mesh = createFixture()
    onTestFinished(raiseSandboxPriority())
    const server = await startServer(mesh)
    const { url } = await invite(mesh)
    const page = await (await launchBrowser(browser)).newPage()
    const first = runLua(mesh, {})
    await expect.poll(() => server.client.campaigns()).toHaveLength(1)
    const opened = performance.now()
    await page.goto(url)
    await agree(page)
    await waitForHeadline(page, 'This tab is computing')
    recordFigure('DSK-3', (performance.now() - opened) / 1000)
    await first

    const measure = () => timeCampaign(server.client, () => runLua(mesh, { millions: TIMED_MILLIONS }))
    const inTab = await measure()
    await page.close()
    const direct = tcpAddresses(server)
    await grantTestConsent(await mesh.host('agent', direct), server, { purpose: PURPOSE })
    await runLua(mesh, {})
    const inAgent = await measure()
    console.log(`${browser}: one Lua task takes ${inTab.toFixed(1)} s, on an agent ${inAgent.toFixed(1)} s`)
  })

  it('WSM-5 resumes a task after a reload, finishes it hidden, and delivers it from the next tab', async () => {
    const mesh = createFixture()
    const server = await startServer(mesh)
    const { url } = await invite(mesh)
    const context = await launchBrowser(browser)
    const page = await context.newPage()
    await page.goto(url)
    await agree(page)
    await runLua(mesh, {})
    const seconds = await timeCampaign(server.client, () => runLua(mesh, { millions: SAMPLE_MILLIONS }))
    const finished = runLua(mesh, { millions: Math.ceil((SAMPLE_MILLIONS * LONG_TASK_SECONDS) / seconds) })
    await expect.poll(() => countFinishedTasks(page)).toBe(2)
    await expect.poll(() => readTaskSeconds(page)).toBeGreaterThan(CHECKPOINT_SECONDS + 2)

    await page.reload()
    expect(await readTaskSeconds(page)).toBeGreaterThanOrEqual(CHECKPOINT_SECONDS / 2)

    const [second] = await Promise.all([
      context.waitForEvent('page'),
      page.evaluate('void open(location.href)'),
    ])
    await waitForHeadline(second, 'Another tab is already helping')
    await expect.poll(() => page.evaluate('document.visibilityState')).toBe('hidden')
    // The result cannot be delivered, so it must survive in the browser.
    const wake = server.sleep()
    await expect.poll(() => countFinishedTasks(page)).toBe(3)
    await page.close()
    wake()
    await finished
    await waitForHeadline(second, 'Waiting for work')
    expect(await countFinishedTasks(second)).toBe(3)
    expect((await server.client.volunteers()).totals.volunteers).toBe(1)

    await stopAndErase(second)
    expect(await listStorage(second)).toEqual(EMPTY_STORAGE)
  })
})
