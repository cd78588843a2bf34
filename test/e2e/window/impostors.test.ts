import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { type Fuel, systemClock } from '@askee/core'
import { HOUR } from '@askee/core/units'
import type { Browser } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { systemEnvironment } from '../../../apps/agent/src/runtime/environment.ts'
import { createNullExecutor, EMPTY_MODULE } from '../../../packages/requester/bench/coordination.ts'
import { collectPageErrors, isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import {
  findProblemsInAllLooks,
  openDashboardPage,
  releaseBrowserWindows,
  saveScreenshot,
} from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type HostedAgent, PORTABLE_AND_SILENT } from '../../fixtures/mesh.ts'

const PURPOSE = 'Mapping coral reefs'
let browser: Browser
let jobCount = 0

/** A computer with a clock of its own, which begins a day behind. */
class Computer {
  hoursAhead = -25
  readonly #mesh = new AgentMeshFixture(PORTABLE_AND_SILENT, {
    ...systemEnvironment,
    clock: {
      now: () => systemClock.now() + this.hoursAhead * HOUR,
      monotonic: () => systemClock.monotonic(),
    },
  })

  constructor() {
    onTestFinished(() => this.#mesh.stop())
  }

  start(peer?: HostedAgent): Promise<HostedAgent> {
    return this.#mesh.host('data', peer?.addresses, {}, { executor: createNullExecutor })
  }

  /** Deletes the secrets that the stopped agent shares with its partners, which a thief of its key would lack. */
  becomeImpostor(): void {
    rmSync(join(this.#mesh.directory, 'data/remembered/partners.sealed'))
  }
}

function submit({ requester }: HostedAgent): ReturnType<HostedAgent['requester']['submit']> {
  jobCount++
  return requester.submit({
    purpose: PURPOSE,
    kind: 'scientific-compute',
    module: EMPTY_MODULE,
    inputs: Array.from({ length: 40 }, (_, index) => Uint8Array.of(index, jobCount)),
    resources: { fuel: 100n as Fuel, memoryBytes: 65_536, outputBytes: 16, wallTime: 60_000 },
    f: 0,
    deadline: 600_000,
    minReputation: 0,
  })
}

/** Starts a project and a volunteer that has worked for it a day ago. */
async function startPartners() {
  const [lab, kitchen] = [new Computer(), new Computer()]
  const [project, volunteer] = [await lab.start(), await kitchen.start()]
  const terms = { name: 'Reef Atlas', purpose: PURPOSE }
  const { link } = await project.client.createInvitation({ ...terms, kinds: ['scientific-compute'] })
  const { client } = volunteer
  await client.setMachineName({ name: 'Kitchen' })
  const { id } = await client.join(link)
  await client.agree(id, (await client.review(id, {})).textDigest)
  // This makes the worker read its clock now, because it notices a jump only from its second poll on.
  volunteer.worker.presentCredentials()
  await project.requester.wait(await submit(project))
  lab.hoursAhead = kitchen.hoursAhead = 0
  return { lab, kitchen, project, volunteer }
}

describe.skipIf(!isChromiumInstalled)('partners in the window (needs Chromium at /usr/bin/chromium)', () => {
  beforeAll(async () => {
    browser = await openChromium()
  })
  afterEach(() => releaseBrowserWindows(browser))
  afterAll(() => browser?.close())

  it('BEH-7 a suspected project comes first, and only an answer resumes its work', async () => {
    const { lab, project, volunteer } = await startPartners()
    const page = await openDashboardPage(volunteer, browser)
    const errors = collectPageErrors(page)
    await project.stop()
    lab.becomeImpostor()
    await submit(await lab.start(volunteer))
    expect(await page.textContent('.say + .open-alarm h2')).toBe(
      `Another computer may be posing as “Reef Atlas” (${project.node.slice(-8)}).`,
    )
    expect(await page.textContent('main h1')).toBe('An alarm needs your attention.')
    await expect.poll(() => page.innerText('main')).not.toMatch(/Resume|Thank you|no project has work/i)
    expect(await findProblemsInAllLooks(page, 'alarm')).toEqual([])
    await page.click('button:text-is("False alarm: work for it again")')
    await page.waitForSelector('.open-alarm', { state: 'detached' })
    expect(await volunteer.client.consents()).toMatchObject([{ live: true }])
    expect(errors).toEqual([])
  })

  it('BEH-7 a researcher sees why a volunteer is excluded, and blocks it from the first screen', async () => {
    const { kitchen, project, volunteer } = await startPartners()
    await volunteer.stop()
    kitchen.becomeImpostor()
    await kitchen.start(project)
    await submit(project)
    const page = await openDashboardPage(project, browser, 'volunteers')
    await page.getByText('Behaves unusually, or its key may be stolen').waitFor()
    await saveScreenshot(page, 'excluded-volunteer')
    await page.click('nav a[href="#now"]')
    expect(await page.textContent('.say + .open-alarm h2')).toContain('“Kitchen”')
    await saveScreenshot(page, 'alarm-researcher')
    await page.click('button:text-is("Block that computer")')
    await page.waitForSelector('.open-alarm.answered')
    expect((await project.client.volunteers()).volunteers).toMatchObject([{ state: 'blocked' }])
  })

  it.each([-48, -2])(
    'GOV-10 both sides name a clock that jumps by %i hours, until it is set',
    async (hours) => {
      const { kitchen, project, volunteer } = await startPartners()
      kitchen.hoursAhead = hours
      const job = await submit(project)
      const [now, list] = [
        await openDashboardPage(volunteer, browser),
        await openDashboardPage(project, browser, 'volunteers'),
      ]
      await now.getByText('This computer’s clock differs from the project’s.').waitFor()
      await list.locator('td:text-is("Clocks differ")').waitFor()
      await saveScreenshot(now, 'clock-volunteer')
      await saveScreenshot(list, 'clock-researcher')
      kitchen.hoursAhead = 0
      await project.requester.wait(job)
      await list.locator('td:text-is("Clocks differ")').waitFor({ state: 'detached' })
    },
  )
})
