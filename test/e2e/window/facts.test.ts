import { readFileSync } from 'node:fs'
import { systemEnvironment } from '@askee/agent'
import { HOUR } from '@askee/core/units'
import { signalsWithoutUser } from '@askee/idle/profile'
import { locateNativeBinaries } from '@askee/sandbox'
import type { Page } from 'playwright-core'
import { expect, it, onTestFinished } from 'vitest'
import { collectPageErrors, isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { findProblemsInAllLooks, openDashboardPage, saveScreenshot } from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type HostedAgent } from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'

const PURPOSE = 'Count corals in underwater photos.'
const TASKS = 12

const waitForFact = (page: Page, name: string, text: RegExp | string): Promise<void> =>
  page.locator(`[data-fact=${name}]`).filter({ hasText: text }).waitFor()

async function openFacts(page: Page): Promise<void> {
  for (const summary of await page.locator('summary.fact').all()) await summary.click()
}

it.skipIf(!isChromiumInstalled || 'missing' in locateNativeBinaries())(
  'DSK-10 each of the five facts changes with the real thing, and a volunteer’s squares get their ticks',
  async () => {
    // Only the keyboard is scripted.
    let input = Date.now()
    const scriptedActivity = {
      read: async () => ({ ...signalsWithoutUser(Date.now()), input }),
      adapters: () => [],
      close() {},
      onInput() {},
    }
    const mesh = new AgentMeshFixture({}, { ...systemEnvironment, scriptedActivity })
    onTestFinished(() => mesh.stop())
    const [modules, browser] = await Promise.all([compileModules(['echo']), openChromium()])
    onTestFinished(modules.remove)
    onTestFinished(() => browser.close())
    const project = await mesh.host('project')
    const { link } = await project.client.createInvitation({
      purpose: PURPOSE,
      name: 'Reef Atlas',
      kinds: ['scientific-compute'],
    })
    const join = async ({ client }: HostedAgent): Promise<void> => {
      const { id } = await client.join(link)
      await client.agree(id, (await client.review(id, {})).textDigest)
    }
    const volunteer = await mesh.host('volunteer', [], { signals: 'watch' })
    await join(volunteer)
    const page = await openDashboardPage(volunteer, browser)
    const errors = collectPageErrors(page)
    await waitForFact(page, 'vote', 'None yet')
    await waitForFact(page, 'presence', 'You count as here')
    await waitForFact(page, 'sandbox', 'Tasks get no files and no network')
    await waitForFact(page, 'backup', 'Held by “Reef Atlas”. It is incomplete without a recovery code.')

    const { id: job } = await project.client.submit({
      purpose: PURPOSE,
      kind: 'scientific-compute',
      module: await project.client.putBlock(readFileSync(modules.path('echo'))),
      inputs: await Promise.all(
        Array.from({ length: TASKS }, (_, n) => project.client.putBlock(Uint8Array.of(n))),
      ),
      resources: { fuel: '9000000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 60_000 },
      f: 2,
      assurance: 'audited',
      deadlineMs: 600_000,
      minReputation: 0,
    })
    input -= HOUR
    await waitForFact(page, 'presence', 'You count as away')
    for (const name of ['second', 'third']) await join(await mesh.host(name))
    await waitForFact(page, 'vote', '2 others got the same answer')
    await page.waitForSelector('.helped-job [data-sign=ticked]')
    await waitForFact(page, 'reputation', /About 0\.[2-9][05] in “Reef Atlas”/)
    await saveScreenshot(page, 'facts-closed')
    await openFacts(page)
    await volunteer.client.recoveryCode()
    await waitForFact(page, 'backup', /Held by “Reef Atlas” and \d other.*with your recovery code/)
    expect(await findProblemsInAllLooks(page, 'facts')).toEqual([])
    expect(errors).toEqual([])
    expect(JSON.stringify(await volunteer.client.projects()).match(/12D3Koo\w+/g)).toEqual([project.node])

    const researcher = await openDashboardPage(project, browser, `volunteer/${volunteer.node}`)
    await waitForFact(researcher, 'vote', '2 others got the same answer')
    await openFacts(researcher)
    expect(await findProblemsInAllLooks(researcher, 'facts-researcher')).toEqual([])
    await researcher.click(`[href="#campaign/${job}"]`)
    await researcher.click('.task-list button')
    await expect
      .poll(() => researcher.locator('.ballots [data-verdict=same]').count())
      .toBeGreaterThanOrEqual(3)
    await saveScreenshot(researcher, 'facts-task')

    await Promise.all([project.stop(), volunteer.stop()])
    const restarted = await openDashboardPage(
      await mesh.host('volunteer', [], { executor: 'portable' }),
      browser,
    )
    await waitForFact(restarted, 'sandbox', 'Files and network have only basic protection')
    await waitForFact(restarted, 'vote', '2 others got the same answer')
    await openFacts(restarted)
    await saveScreenshot(restarted, 'facts-restarted')
  },
)
