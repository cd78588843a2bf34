import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DAY } from '@askee/core/units'
import type { Rules } from '@askee/idle/governor/rules'
import type { Page } from 'playwright-core'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  LOST_PROJECTS,
  LOST_RULES,
  loseComputer,
  Neighborhood,
} from '../../../apps/cli/src/simulate/design/lost-computer.ts'
import { askee } from '../../fixtures/askee.ts'
import { isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { findProblemsInAllLooks, openDashboardPage, saveScreenshot } from '../../fixtures/browser/window.ts'

/** The clock reaches the browser's time after three weeks. */
function createNeighborhood() {
  const folder = mkdtempSync(join(tmpdir(), 'askee-lost-'))
  const computers = new Neighborhood(folder, -21 * DAY)
  onTestFinished(async () => {
    await computers.stop()
    rmSync(folder, { recursive: true, force: true })
  })
  return { folder, computers }
}

const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()

async function restoreInBrowser(hasFragments: boolean, rules?: Rules) {
  const { computers } = createNeighborhood()
  const { code, holders } = await loseComputer(
    computers,
    (_, probe) => vi.waitUntil(probe, { timeout: 90_000 }) as never,
  )
  if (!hasFragments) for (const { client } of holders) await client.exchangeFragments({ setting: 'off' })
  const { client } = await computers.start('new')
  if (rules) await client.setRules({ rules })
  const browser = await openChromium()
  onTestFinished(() => browser.close())
  const page = await openDashboardPage({ client }, browser)
  await page.getByText('Restore from a recovery code').click()
  await page.getByLabel('Recovery code').fill(code)
  await click(page, 'Restore')
  return { page, client }
}

describe.skipIf(!isChromiumInstalled)('a computer that was lost for three weeks', () => {
  it('PER-8 gets its rules and both projects back from the code alone', async () => {
    const { page, client } = await restoreInBrowser(true, { ...LOST_RULES, traffic: 1 })
    await page.getByText('Restored.').waitFor()
    await page.getByText('Agree to each project again').waitFor()
    expect(await findProblemsInAllLooks(page, 'restored')).toEqual([])
    expect((await client.rules()).rules.traffic).toBe(1)
    await click(page, 'Use the saved rules')
    await expect.poll(async () => (await client.rules()).rules).toEqual(LOST_RULES)
    expect(await client.consents()).toEqual([])
    for (const name of LOST_PROJECTS) {
      await page.locator('.tasks li', { hasText: name }).getByRole('link').click()
      expect(/256/.test(await page.locator('.essentials').innerText())).toBe(name === LOST_PROJECTS[1])
      await click(page, 'Agree')
    }
    await expect
      .poll(async () => (await client.participation()).projects.map(({ status }) => status))
      .toEqual(['admitted', 'admitted'])
    expect((await client.consents()).find(({ name }) => name === LOST_PROJECTS[1])?.limits.ramMbMax).toBe(256)

    await page.evaluate("location.hash = 'settings'")
    await click(page, 'Show my code')
    await page.getByRole('heading', { name: 'Askee recovery sheet' }).waitFor()
    const [download] = await Promise.all([page.waitForEvent('download'), click(page, 'Save as a file')])
    const saved = readFileSync(await download.path(), 'utf8')
    for (const name of LOST_PROJECTS) expect(saved).toContain(`“${name}”`)
    const checked = await client.checkRecovery({ code: saved })
    expect([checked.own, checked.warnings]).toEqual([true, undefined])
    await page.getByText('Check a code').click()
    const buffer = await page.locator('.recovery-sheet').screenshot()
    await page
      .locator('.recovery input[type=file]')
      .setInputFiles({ name: 'code.png', mimeType: 'image/png', buffer })
    await click(page, 'Check only')
    await page.getByText('The code is valid.').waitFor()
    await page.getByText('My code was stolen').click()
    expect(await findProblemsInAllLooks(page, 'recovery-code')).toEqual([])

    await page.evaluate('void (window.print = () => {})')
    await click(page, 'Print')
    await page.emulateMedia({ media: 'print' })
    await saveScreenshot(page, 'recovery-print')
    expect(await page.locator('body').innerText()).toMatch(
      /^Askee recovery sheet\s+For .*ASKEE:RECOVERY1:\S+\s*$/s,
    )
  })

  it('PER-8 gets neither without the fragments', async () => {
    const { page, client } = await restoreInBrowser(false)
    await page.getByText('were not found').waitFor()
    await saveScreenshot(page, 'not-restored')
    expect((await client.personality()).recovery).toBeNull()
    await click(page, 'Restore without them')
    await page.locator('.say', { hasText: 'Open an invitation of each project' }).waitFor()
    expect([await client.consents('all'), (await client.rules()).origin]).toEqual([[], 'default'])
  })
})

it('PER-8 the commands save, check and restore a code, and leave --erase withdraws the fragment of a stopped agent', async () => {
  const { folder, computers } = createNeighborhood()
  computers.skip(21 * DAY)
  const file = join(folder, 'code.txt')
  const on = (name: string, ...args: string[]) => askee([...args, '--data', join(folder, name)])
  const project = await computers.start('project')
  await computers.join(await computers.start('old'), 'project')
  expect((await on('old', 'personality', 'code', '--sheet', file)).stderr).toMatch(
    /on 1 other computer: project\..*depends on one computer: project at 127.*30 days after this computer was last online/s,
  )
  expect(readFileSync(file, 'utf8')).toMatch(
    /^Askee recovery sheet\nFor .+, made on .+\n\nIts projects\n- "project"\n/,
  )
  await computers.stop(['old'])
  await computers.start('new')
  expect(await on('new', 'personality', 'check', '--code', file)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('project: A survey'),
  })
  const restored = await on('new', 'personality', 'restore', '--code', file)
  expect(restored.stdout).toMatch(/^Restored\./)
  expect(restored.stdout + restored.stderr).toMatch(/askee join .* [0-9a-f]{8}$/m)
  expect((await on('old', 'leave', '--erase', '--no-mdns')).code).toBe(0)
  expect((await project.client.lastingFragment()).others.count).toBe(0)
  expect((await on('new', 'personality', 'check', '--code', file)).code).toBe(1)
})
