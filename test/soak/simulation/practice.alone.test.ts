import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { PracticeView } from '@askee/client'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { collectPageErrors, isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { findHiddenText } from '../../fixtures/browser/hidden-text.ts'
import {
  findProblemsInAllLooks,
  openDashboardPage,
  releaseBrowserWindows,
  saveScreenshot,
} from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type InProcessAgent, waitForCondition } from '../../fixtures/mesh.ts'

const practiceProgram = fileURLToPath(new URL('../../../apps/cli/bin/practice.js', import.meta.url))
const WORDS = { name: 'Practice', purpose: 'Drawing' }

describe.skipIf(!isChromiumInstalled)('the practice project', () => {
  const mesh = new AgentMeshFixture()
  let agent: InProcessAgent
  let browser: Browser
  const folder = (): string => join(mesh.directory, 'user/.askee-try')
  const pid = (): number => Number(execFileSync('pgrep', ['-P', `${process.pid}`, '-f', 'practice.js']))
  const reaches = (what: string, test: (view: PracticeView | null) => unknown) =>
    waitForCondition(what, async () => Boolean(test(await agent.client.practice())))
  const ticked = (page: Page) => page.locator('[data-done=true]').count()
  const inspect = async (page: Page, selector: string, name: string): Promise<void> => {
    await page.waitForSelector(selector)
    expect
      .soft(
        [...(await findHiddenText(page)), ...(await findProblemsInAllLooks(page, `practice-${name}`))],
        name,
      )
      .toEqual([])
  }
  const startAndAgree = async (): Promise<void> => {
    const { id } = await agent.client.join((await agent.client.startPractice(WORDS)).code)
    await agent.client.agree(id, (await agent.client.review(id, {})).textDigest)
  }

  beforeAll(async () => {
    mkdirSync(folder(), { recursive: true, mode: 0o700 })
    agent = await mesh.host('user', [], { practiceProgram, slots: 'by-rules' })
    browser = await openChromium()
  })
  afterEach(async () => {
    await releaseBrowserWindows(browser)
    await agent.client.stopPractice()
  })
  afterAll(async () => {
    await browser?.close()
    await mesh.stop()
  })

  it('DSK-9 removes what a power cut has left', () => {
    expect(existsSync(folder())).toBe(false)
  })

  it('DSK-9 leads through five steps in a browser, on loopback, and leaves nothing', async () => {
    const { client } = agent
    const traces = () =>
      Promise.all([
        client.consents('all'),
        client.consentHistory(),
        client.projects(),
        client.rules(),
        client.status().then(({ peers }) => peers),
      ])
    const before = await traces()
    const page = await openDashboardPage(agent, browser)
    page.setDefaultTimeout(240_000)
    const errors = collectPageErrors(page)
    await inspect(page, 'text=/of \\d+ processor/', '0-first')
    await page.getByText('Try a practice project').click()
    await inspect(page, '[data-step=scan][aria-current]', '1-scan')
    expect(await ticked(page)).toBe(0)

    await page.getByText('Scan this code').click()
    await inspect(page, '.origin', '2-agree')
    await reaches('only the scan', (view) => view?.done.join() === 'scan')
    await page.getByRole('button', { name: 'Agree' }).click()
    await page.waitForSelector('[data-step=watch][aria-current]')
    await inspect(page, '[data-step=freeze][aria-current]', '3-watch')
    expect(await ticked(page)).toBe(3)
    const colors =
      "new Set(document.querySelector('canvas').getContext('2d').getImageData(0, 0, 640, 480).data).size"
    expect(await page.evaluate(colors)).toBeGreaterThan(100)
    const child = pid()
    const sockets = execFileSync('ss', ['-Htuanp'], { encoding: 'utf8' })
      .split('\n')
      .filter((line) => line.includes(`pid=${child},`))
    expect(new Set(sockets.map((line) => line.split(/\s+/)[4]?.replace(/:\d+$/, '')))).toEqual(
      new Set(['127.0.0.1']),
    )

    let x = 0
    await waitForCondition('the freeze', async () => {
      await page.mouse.move(300 + (x++ % 50), 300)
      return (await ticked(page)) === 4
    })
    await saveScreenshot(page, 'practice-4-frozen')
    await inspect(page, '[data-work=working]', '4-thawed')
    await page.getByRole('button', { name: 'End the consent' }).click()
    await inspect(page, 'text=That is all there is to it', '5-done')
    expect(await ticked(page)).toBe(5)
    expect([existsSync(folder()), existsSync(`/proc/${child}`)]).toEqual([false, false])
    expect(await traces()).toEqual(before)
    expect(errors).toEqual([])
  })

  it('DSK-9 fits in every language, and ends when the user declines', async () => {
    const { code } = await agent.client.startPractice(WORDS)
    const { id: consent } = await agent.client.join(code)
    for (const locale of ['de', 'es', 'fr', 'pt', 'zh']) {
      const page = await openDashboardPage(agent, browser, 'practice', {
        locale,
        viewport: { width: 440, height: 660 },
      })
      expect(await findHiddenText(page)).toEqual([])
      await page.locator('[data-step=agree] button').click()
      await page.waitForSelector('.origin')
      await saveScreenshot(page, `practice-agree-${locale}`)
      expect(await findHiddenText(page)).toEqual([])
    }
    const page = await openDashboardPage(agent, browser, `consent/${consent}`)
    await page.getByRole('button', { name: 'Decline' }).click()
    await page.getByText('You declined, so nothing ran.').waitFor()
    await expect(agent.client.join(code)).rejects.toMatchObject({ code: 'invitation/expired' })
  })

  it('DSK-9 obeys a pause, and the revocation of all consents', async () => {
    await agent.client.pause({ until: 'resumed' })
    await startAndAgree()
    await reaches('the pause', (view) => view?.work === 'paused')
    await agent.client.resumeWork()
    await reaches('a tile', (view) => view?.tiles.includes(1))
    await agent.client.revokeAll('enough')
    await reaches('the end', (view) => view === null)
    expect(existsSync(folder())).toBe(false)
  })

  it('DSK-9 starts once for two requests, and cleans up after a crash', async () => {
    const [first, second] = await Promise.all([1, 2].map(() => agent.client.startPractice(WORDS)))
    expect(first?.code).toBe(second?.code)
    process.kill(pid(), 'SIGKILL')
    await reaches('the failure', (view) => view?.ended === 'failed')
    expect(existsSync(folder())).toBe(false)
  })

  it('DSK-9 reports a program that does not start', async () => {
    const { client } = await mesh.host('damaged', [], { practiceProgram: join(mesh.directory, 'missing.js') })
    await expect(client.startPractice(WORDS)).rejects.toThrow('did not start: its process ended with code 1')
  })

  it.each(['code', 'link'] as const)(
    "DSK-9 is offered for the %s of the user's own invitation",
    async (form) => {
      const own = await agent.client.createInvitation({ ...WORDS, kinds: ['scientific-compute'] })
      for (const screen of ['join', 'prompt/link']) {
        const page = await openDashboardPage(agent, browser, `${screen}/${own[form]}`)
        await inspect(page, 'text=This is your own invitation.', `own-${screen.slice(0, 4)}`)
        expect(await page.getByRole('button', { name: 'Try a practice project' }).count()).toBe(1)
      }
      expect(await agent.client.consents('all')).toEqual([])
    },
  )
})
