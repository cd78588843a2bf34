import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { extract } from '@electron-internal/extract-zip'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import {
  collectPageErrors,
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from './browser/chromium.ts'
import { openDashboardPage, releaseBrowserWindows, saveScreenshot } from './browser/window.ts'
import { AgentMeshFixture, type InProcessAgent } from './mesh.ts'
import { type CompiledTestModules, compileModules } from './modules.ts'

const PURPOSE = 'Count corals in photographs of reefs'
const SETTINGS = { args: ['head.txt'], purpose: PURPOSE, kind: 'scientific-compute', f: 0 } as const

const mesh = new AgentMeshFixture()
let modules: CompiledTestModules
let browser: Browser
let requester: InProcessAgent
let volunteer: InProcessAgent

const hostRequester = (): Promise<InProcessAgent> => mesh.host('requester', volunteer.addresses)

/** Writes a file into the researcher's folder and returns its path. */
function write(name: string, text: string): string {
  const path = join(mesh.directory, 'home', name)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
  return path
}

async function choose(page: Page, button: string, path: string): Promise<void> {
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), page.getByLabel(button).click()])
  await chooser.setFiles(path)
}

/** Creates a draft job with these input files through the API. */
async function draftOf(inputs: Readonly<Record<string, string>>): Promise<string> {
  const { client } = requester
  const { id } = await client.createJob()
  await client.addJobFile(id, 'program', 'prefix.wasm', new Blob([readFileSync(modules.path('prefix'))]))
  await client.addJobFile(id, 'shared', 'head.txt', new Blob(['> ']))
  for (const [path, text] of Object.entries(inputs))
    await client.addJobFile(id, 'inputs', path, new Blob([text]))
  return id
}

describe.skipIf(!isChromiumInstalled)('jobs in the dashboard (needs Chromium at /usr/bin/chromium)', () => {
  beforeAll(async () => {
    modules = await compileModules(['prefix'])
    volunteer = await mesh.host('volunteer')
    requester = await hostRequester()
    browser = await openChromium()
    const invitation = { purpose: PURPOSE, name: 'Reef Atlas', kinds: [SETTINGS.kind] }
    const page = await openDashboardPage(
      volunteer,
      browser,
      `join/${(await requester.client.createInvitation(invitation)).link}`,
    )
    await page.click('button:text-is("Agree")')
    await page.waitForSelector('h1:has-text("waits for work")')
    await releaseBrowserWindows(browser)
  })
  afterEach(() => releaseBrowserWindows(browser))
  afterAll(async () => {
    await browser?.close()
    await mesh.stop()
    await modules?.remove()
  })

  it('DSH-1 guides the researcher through a job, from choosing the files to saving the results', async () => {
    write('reefs/north.txt', '12 corals\n')
    write('reefs/empty.txt', '')
    write('reefs/deep/süd 2.txt', '7 corals\n')
    write('reefs/torn.txt', '!the <b>photograph</b> cannot be read\n')
    write('reefs/.DS_Store', 'hidden')
    const page = await openDashboardPage(requester, browser)
    const complaints = collectPageErrors(page)
    await page.click('nav >> text=New job')
    await page.waitForSelector('#purpose')
    await page.click('button:text-is("Start 1 task")')
    await page.waitForSelector('text=No program is chosen.')
    await choose(page, 'Choose a file: Program', modules.path('prefix'))
    await choose(page, 'Add a folder: Inputs', join(mesh.directory, 'home', 'reefs'))
    await choose(page, 'Add files: Shared files', write('survey name.txt', 'Survey 7: '))
    await page.fill('#arguments', '"survey name.txt"')
    await page.selectOption('#agreement', { label: 'Trust a single computer' })
    await page.selectOption('#trial-input', { label: 'reefs/north.txt' })
    await page.click('button:text-is("Try on this computer")')
    await page.waitForSelector('.output')
    expect(await page.textContent('[role=alert]')).toMatch(
      /^It works on this computer\..*Survey 7: 12 corals/,
    )
    expect(await page.textContent('[role=alert]')).toMatch(/of CPU time\)$/)
    expect(await requester.client.campaigns()).toEqual([])
    expect(await findAccessibilityViolations(page)).toEqual([])
    await saveScreenshot(page, 'new-job')

    await page.click('button:text-is("Start 4 tasks")')
    await page.waitForSelector('button:text-is("Delete the job")')
    expect(await page.textContent('.say')).toBe('“prefix.wasm” is 100 % done. 1 task failed.')
    expect(await page.textContent('.failures')).toMatch(
      /exit code 3.*torn\.txt.*<b>photograph<\/b> cannot be read/,
    )
    expect(await page.locator('.task-list .number').allTextContents()).toEqual([
      'Confirmed',
      'Confirmed',
      'Confirmed',
      'Failed',
    ])
    const bars = await page.locator('.bars .unseen').allTextContents()
    expect(bars.reduce((sum, text) => sum + Number(text.split(': ')[1]), 0)).toBe(4)
    expect(await findAccessibilityViolations(page)).toEqual([])
    await saveScreenshot(page, 'job')

    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.click('button:text-is("Save 3 results")'),
    ])
    expect(download.suggestedFilename()).toBe('prefix-results.zip')
    const dir = join(mesh.directory, 'saved')
    await extract(await download.path(), { dir })
    const saved = readdirSync(dir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
    expect(
      Object.fromEntries(
        saved.map(({ parentPath, name }) => [name, readFileSync(join(parentPath, name), 'utf8')]),
      ),
    ).toEqual({
      'north.txt.out': 'Survey 7: 12 corals\n',
      'empty.txt.out': 'Survey 7: ',
      'süd 2.txt.out': 'Survey 7: 7 corals\n',
      'torn.txt.err': '!the <b>photograph</b> cannot be read\n',
      stdout: 'Survey 7: ',
    })
    expect(complaints).toEqual([])
  })

  it('DSH-1 resumes a job after a restart, and shows its progress to the researcher and the volunteer', async () => {
    await volunteer.client.pause({ until: 'resumed' })
    const id = await draftOf({ 'a.txt': 'one', 'b.txt': '*' })
    await requester.client.startJob(id, { ...SETTINGS, args: [...SETTINGS.args] })
    await expect.poll(async () => (await requester.client.job(id)).campaigns).toHaveLength(1)
    await requester.stop()
    // The state that Ctrl-C left in earlier versions, where it ended the job's process before the agent.
    const file = join(mesh.directory, 'requester', 'window-jobs', id, 'job.json')
    const stored = JSON.parse(readFileSync(file, 'utf8'))
    expect(stored.state).toBe('running')
    writeFileSync(file, JSON.stringify({ ...stored, state: 'ended' }))
    requester = await hostRequester()
    const page = await openDashboardPage(requester, browser, `job/${id}`)
    await page.waitForSelector('.volunteers li:has-text("By their owners")')
    expect(await findAccessibilityViolations(page)).toEqual([])
    await saveScreenshot(page, 'job-waiting')

    await volunteer.client.resumeWork()
    const other = await openDashboardPage(volunteer, browser)
    await other.waitForSelector('text=1 of 2 tasks done')
    await other.waitForSelector('text=longer than most tasks')
    await other.waitForSelector('.running-task >> text=/Computed for \\d+ second/')
    expect(await findAccessibilityViolations(other)).toEqual([])
    await saveScreenshot(other, 'now-progress')
    await page.waitForSelector('button:text-is("Save 1 result")')
    await page.click('button:text-is("End the job")')
    await page.waitForSelector('button:text-is("Run the remaining tasks")')
    expect((await requester.client.campaigns()).filter(({ state }) => state === 'running')).toEqual([])
    expect((await requester.client.job(id)).campaigns).toHaveLength(1)

    page.once('dialog', (dialog) => void dialog.accept())
    await page.click('button:text-is("Delete the job")')
    await page.waitForSelector('.screen[data-screen="campaigns"] h1')
    expect(existsSync(join(mesh.directory, 'requester', 'window-jobs', id))).toBe(false)
    await saveScreenshot(page, 'campaigns-with-job')
  })

  it('DSH-1 changes how many computers must agree while a job runs', async () => {
    const id = await draftOf({ 'a.txt': 'one' })
    await requester.client.startJob(id, { ...SETTINGS, args: [...SETTINGS.args], f: 1 })
    const page = await openDashboardPage(requester, browser, `job/${id}`)
    await page.waitForSelector('text=It needs 1 more volunteer.')
    await page.selectOption('#agreement', { label: 'Trust a single computer' })
    await saveScreenshot(page, 'job-agreement')
    await page.click('button:text-is("Change")')
    await page.waitForSelector('button:text-is("Save 1 result")')
    await page.waitForSelector('h1:has-text("is 100 % done")')
    expect(await page.textContent('.say p')).toBe('All tasks are decided.')
  })

  it('DSH-1 shows a volunteer the menu for researchers only if that menu is enabled in the settings', async () => {
    const page = await openDashboardPage(volunteer, browser, 'settings')
    expect(await page.textContent('nav')).not.toContain('Jobs')
    await page.selectOption('#asking', { label: 'Always' })
    await page.waitForSelector('nav >> text=Jobs')
    await page.selectOption('#asking', { label: 'Once I use it' })
    await page.waitForSelector('nav >> text=Jobs', { state: 'detached' })
  })

  it('DSH-1 keeps a job’s paths and arguments inside its own folder', async () => {
    const { client } = requester
    const id = await draftOf({ 'a.txt': 'one' })
    const outside = write('private.txt', 'private')
    for (const path of ['../x', 'a/../../x', outside, 'a\\..\\x', 'a//b', '.askee-run.jsonl', ''])
      await expect(client.addJobFile(id, 'inputs', path, new Blob(['x']))).rejects.toMatchObject({
        code: 'codec/schema',
      })
    await expect(client.jobResults('../keys')).rejects.toMatchObject({ code: 'job/unknown' })
    const trial = await client.tryJob(id, [outside, '--files', outside])
    expect(trial).toMatchObject({ succeeded: false, output: '' })
    // The response must not reveal whether the file exists.
    expect(trial.log).not.toContain('private.txt')
  })
})
