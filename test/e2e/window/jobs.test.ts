import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { extract } from '@electron-internal/extract-zip'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { verifyRecord } from '../../../packages/record/src/index.ts'
import {
  collectPageErrors,
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import {
  findProblemsInAllLooks,
  openDashboardPage,
  releaseBrowserWindows,
  saveScreenshot,
} from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type InProcessAgent } from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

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
    expect(await page.textContent('.say')).toBe('“prefix.wasm” is 75 % done. 1 task failed.')
    expect(await page.textContent('.failures')).toMatch(
      /exit code 3.*torn\.txt.*<b>photograph<\/b> cannot be read/,
    )
    expect(await page.textContent('main h2')).toBe('Results')
    expect(await page.locator('.task-list .number').allTextContents()).toEqual([
      'Failed',
      'Survey 7: 7 corals',
      'Survey 7:',
      'Survey 7: 12 corals',
    ])
    await page.click('summary:has-text("Timeline")')
    await page.waitForSelector('.job-timeline .lane:has-text("Computing") svg')
    expect(await page.textContent('main')).not.toMatch(/Results over time|Not started/)
    await page.click('.squares [data-square="2"]')
    await page.waitForSelector('.preview pre:text-is("Survey 7: 12 corals")')
    await page.waitForSelector('.task-story li')
    expect(await page.textContent('.task-story')).toMatch(/Got the task.*Answered.*Accepted the result/)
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
      'results.csv': expect.stringContaining('reefs/torn.txt,failed,3,'),
    })
    await page.click('nav >> text=New job')
    expect(await page.textContent('.job-form')).not.toMatch(/north|survey name/)
    expect(complaints).toEqual([])
  })

  it('DIS-6 offers an example, and suggests {} if a program fails without the name of its input', async () => {
    const page = await openDashboardPage(requester, browser, 'new-job', {})
    await page.click('text=Fill in an example')
    await page.waitForSelector('text=count_words.py')
    await page.waitForSelector('button:text-is("Start 3 tasks")')
    expect(await page.inputValue('#arguments')).toBe('{}')

    await page.getByRole('button', { name: 'Remove: Inputs' }).click()
    await choose(page, 'Choose a file: Program', modules.path('prefix'))
    await choose(page, 'Add files: Inputs', write('failing.txt', '!no file name'))
    await page.fill('#arguments', '')
    await page.click('button:text-is("Try on this computer")')
    await page.waitForSelector('[role=alert] p:has-text("add {} to the arguments")')
    expect(await findAccessibilityViolations(page)).toEqual([])
  })

  it('CMP-25 shows what a record would publish, and only then saves it, by keyboard alone', async () => {
    const orcid = 'https://orcid.org/0000-0002-1825-0097'
    const inputs = { '<b>north.txt': `${homedir()}/reefs`, 'torn.txt': '!the photograph is torn' }
    const id = await draftOf(inputs)
    await requester.client.startJob(id, { ...SETTINGS, args: ['head.txt'], name: 'Survey' })
    const page = await openDashboardPage(requester, browser, `job/${id}`)
    const complaints = collectPageErrors(page)
    await page.getByRole('link', { name: 'Save a verifiable record' }).press('Enter')
    await page.waitForSelector('h1:focus:has-text("The record of “Survey” would publish")')
    expect(await page.textContent('.record-warning')).toContain('the path of your home folder')
    const group = (title: string) => page.locator('details', { hasText: title })
    expect(await group('Shared files').locator('li').allTextContents()).toEqual(['head.txt2 B'])
    expect(await group('Results').locator('li').allTextContents()).toContainEqual(
      expect.stringContaining('north.txt'),
    )
    await group('Receipts').locator('summary').press('Enter')
    await page.waitForSelector('text=the ID of a volunteer')
    expect(await findProblemsInAllLooks(page, 'record')).toEqual([])

    await page.keyboard.press('Tab')
    await page.keyboard.type(`A. Name <${orcid}>\n\n`)
    await page.keyboard.press('Tab')
    await page.keyboard.press('ArrowDown')
    await page.keyboard.press('Tab')
    const [record] = await Promise.all([page.waitForEvent('download'), page.keyboard.press('Enter')])
    const path = await record.path()
    // The exit with code 3 is a result too.
    expect(await verifyRecord(path, { sample: 0 })).toMatchObject({ differences: [], results: 2 })
    expect(readFileSync(path, 'latin1')).toContain(`"@id": "${orcid}"`)
    expect(readFileSync(path, 'latin1')).toContain('CC-BY-4.0')
    expect(complaints).toEqual([])
  })

  it('DSK-8 names a job, shows results as text, retries, replaces an input, saves the table and repeats the job', async () => {
    const hostile = '<img src=x onerror=alert(1)> <b>9</b> corals'
    const page = await openDashboardPage(requester, browser, 'new-job', {})
    const complaints = collectPageErrors(page)
    const press = (name: string) => page.getByRole('button', { name, exact: true }).click()
    const saveTable = async (): Promise<string[][]> => {
      const [file] = await Promise.all([page.waitForEvent('download'), press('Save the table (CSV)')])
      expect(file.suggestedFilename()).toBe('June survey-results.csv')
      const lines = readFileSync(await file.path(), 'utf8')
        .trimEnd()
        .split('\n')
      return lines.map((line) => line.split(',').toSpliced(3, 1))
    }
    await page.fill('#name', ' June survey ')
    await choose(page, 'Choose a file: Program', modules.path('prefix'))
    write('june/=east.txt', hostile)
    write('june/raw.bin', '\0\x01')
    write('june/torn.txt', '!the photograph is torn')
    await choose(page, 'Add a folder: Inputs', join(mesh.directory, 'home', 'june'))
    await choose(page, 'Add files: Shared files', write('head.txt', '> '))
    await choose(page, 'Add files: Shared files', write('other head.txt', '# '))
    await page.fill('#arguments', 'head.txt')
    await page.selectOption('#agreement', { label: 'Trust a single computer' })
    expect(await findProblemsInAllLooks(page, 'new-job')).toEqual([])
    await press('Start 3 tasks')
    await page.waitForSelector('button:text-is("Delete the job")')
    expect(await page.textContent('.say')).toBe('“June survey” is 66 % done. 1 task failed.')
    await page
      .getByRole('img', { name: 'The job as squares. Confirmed: 2. Failed: 1.' })
      .locator('[data-square="2"] .square-sign[data-sign=failed]')
      .waitFor()
    const [{ id } = { id: '' }] = await requester.client.jobs()
    const sentTasks = async (): Promise<number[]> => {
      const { campaigns } = await requester.client.job(id)
      return (await requester.client.campaigns())
        .filter((one) => campaigns.includes(one.id))
        .map(({ tasks }) => tasks)
    }
    expect((await requester.client.campaigns())[0]?.job?.name).toBe('June survey')

    await press('=east.txt')
    expect(await page.textContent('.preview pre')).toBe(`> ${hostile}`)
    expect(await page.locator('.preview img, .preview b').count()).toBe(0)
    await press('raw.bin')
    await page.waitForSelector('text=Save the results to see all of it.')
    expect(await findProblemsInAllLooks(page, 'job-results')).toEqual([])
    expect(await saveTable()).toEqual([
      ['input', 'status', 'exit_code', 'output', 'error', 'answer'],
      ['june/=east.txt', 'ok', '0', "'=east.txt.out", '', `> ${hostile}`],
      ['june/raw.bin', 'ok', '0', 'raw.bin.out', '', ''],
      ['june/torn.txt', 'failed', '3', 'torn.txt.failed/stdout', 'exit code 3', ''],
    ])

    await press('Retry 1 failed task')
    await expect.poll(sentTasks).toEqual([1, 3])
    await expect.poll(() => requester.client.job(id)).toMatchObject({ state: 'ended', failed: 1 })
    await page.reload()
    await page.getByRole('button', { name: 'Replace the input and run it: torn.txt' }).waitFor()
    await choose(page, 'Replace the input and run it: torn.txt', write('mended.txt', '4 corals'))
    await page.waitForSelector('button:text-is("Save 3 results")')
    expect(await sentTasks()).toEqual([1, 1, 3])
    await press('torn.txt')
    await page.waitForSelector('.preview pre:text-is("> 4 corals")')
    expect((await saveTable())[3]).toEqual(['june/torn.txt', 'ok', '0', 'torn.txt.out', '', '> 4 corals'])
    await expect(requester.client.replaceJobInput(id, '../job.json', new Blob(['x']))).rejects.toMatchObject({
      code: 'job/file',
    })

    await page.click('summary:text("Run these files again")')
    await page.fill('#name', 'Second run')
    await page.fill('#arguments', '"other head.txt"')
    expect(await findProblemsInAllLooks(page, 'job-done')).toEqual([])
    await press('Start 3 tasks')
    await page.waitForSelector('h1:has-text("“Second run” is 100 % done")')
    await press('torn.txt')
    await page.waitForSelector('.preview pre:text-is("# 4 corals")')
    await page.click('nav >> text="Jobs"')
    await page.waitForSelector('main a:text-is("“June survey”")')
    expect(await findProblemsInAllLooks(page, 'jobs')).toEqual([])
    expect(complaints).toEqual([])
  })

  it('DSK-8 replaces an input while the other tasks of its job keep running', async () => {
    const { client } = requester
    const id = await draftOf({ 'a.txt': '!bad', 'b.txt': '*' })
    await client.startJob(id, { ...SETTINGS, args: [...SETTINGS.args] })
    await expect.poll(() => client.job(id)).toMatchObject({ state: 'running', failed: 1 })
    const [first] = (await client.job(id)).campaigns
    await client.replaceJobInput(id, 'a.txt', new Blob(['good']))
    await expect.poll(async () => (await client.job(id)).campaigns).toHaveLength(2)
    expect((await client.campaigns()).slice(0, 2)).toMatchObject([
      { tasks: 1 },
      { id: first, state: 'running' },
    ])
    await client.deleteJob(id)
  })

  it('DSK-8 shows why a retry was refused, and offers none for a job that was ended early', async () => {
    const { client } = requester
    const settings = { ...SETTINGS, args: [...SETTINGS.args] }
    const id = await draftOf({ 'a.txt': '!bad' })
    // The command refuses the second argument before it sends anything.
    for (const argument of ['head.txt', '\ufffd']) {
      await client.startJob(id, { ...settings, args: [argument], name: 'Named' })
      await expect.poll(() => client.job(id)).toMatchObject({ state: 'ended', failed: 1 })
    }
    expect(Object.keys((await client.job(id)).settings ?? {}).sort()).toEqual([
      'args',
      'f',
      'kind',
      'purpose',
    ])
    const page = await openDashboardPage(requester, browser, `job/${id}`)
    await page.click('button:text-is("Retry 1 failed task")')
    await page.waitForSelector('[role=alert] pre:has-text("is not in UTF-8")')

    const ended = await draftOf({ 'a.txt': '!bad', 'b.txt': '*' })
    await client.startJob(ended, settings)
    await page.evaluate(`location.hash = 'job/${ended}'`)
    await page.waitForSelector('h1:has-text("prefix.wasm")')
    await page.waitForSelector('button:text-is("Retry 1 failed task")')
    await page.click('button:text-is("End the job")')
    await page.waitForSelector('button:text-is("Run the remaining tasks")')
    expect(await page.getByRole('button', { name: /^(Retry|Replace)/ }).count()).toBe(0)
  })

  it('CMP-26 refuses a second file with the name of a chosen one, but takes an edited file again', async () => {
    const page = await openDashboardPage(requester, browser, 'new-job', {})
    await choose(page, 'Add files: Inputs', write('may/data.txt', 'May'))
    await choose(page, 'Add files: Inputs', write('july/data.txt', 'Jul'))
    await page.waitForSelector('[role=alert]:has-text("data.txt was not added")')
    await saveScreenshot(page, 'new-job-same-name')
    const edited = write('may/data.txt', 'May again')
    utimesSync(edited, 1, 1)
    await choose(page, 'Add files: Inputs', edited)
    await page.waitForSelector('text=1 file, 9 B')
    expect(await page.locator('[role=alert]:has-text("was not added")').count()).toBe(0)
  })

  it('CMP-26 saves every confirmed result of a job that was ended while results arrived', async () => {
    const { client } = requester
    const id = await draftOf(
      Object.fromEntries(Array.from({ length: 60 }, (_, i) => [`${i}`, i < 59 ? `${i}` : '*'])),
    )
    await client.startJob(id, { ...SETTINGS, args: [...SETTINGS.args] })
    await expect
      .poll(async () => (await client.jobTasks(id, { limit: 0 })).counts.accepted)
      .toBeGreaterThan(0)
    await client.stopJob(id)
    // However few the job's own thread has written.
    const results = join(mesh.directory, 'requester', 'window-jobs', id, 'results')
    for (const name of readdirSync(results)) if (name.endsWith('.out')) rmSync(join(results, name))
    const { accepted } = (await client.jobTasks(id, { limit: 0 })).counts
    const page = await openDashboardPage(requester, browser, `job/${id}`)
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', { name: new RegExp(`^Save ${accepted} results?$`) }).click(),
    ])
    const dir = join(mesh.directory, 'ended')
    await extract(await download.path(), { dir })
    expect(readdirSync(dir)).toHaveLength(accepted + 1)
    expect(readFileSync(join(dir, 'results.csv'), 'utf8').match(/,ok,/g)).toHaveLength(accepted)

    await client.deleteJob(id)
    await page.waitForSelector('h1:has-text("This job has been deleted.")')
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
    await page.waitForSelector('.volunteers li:has-text("Paused or in use")')
    await page.click('summary:has-text("Invite volunteers")')
    await page.waitForSelector('button:text-is("Copy link")')
    expect(await findAccessibilityViolations(page)).toEqual([])
    await saveScreenshot(page, 'job-waiting')

    await volunteer.client.resumeWork()
    const other = await openDashboardPage(volunteer, browser)
    await other.waitForSelector('text=1 of 2 tasks done')
    await other.getByRole('img', { name: 'Yours, accepted: 1. Yours, running: 1.' }).waitFor()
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
    await page.waitForSelector('text=It needs another volunteer.')
    await page.waitForSelector('text=Answered, waiting for another computer >> visible=true')
    await page.waitForSelector('.task-list .number:text-is("Answered")')
    await page.waitForSelector('li:has-text("Another computer, to confirm the answer")')
    await page.waitForSelector('li:has-text("A computer cannot confirm its own answer")')
    await saveScreenshot(page, 'job-needs-confirmation')
    await page.selectOption('#agreement', { label: 'Trust a single computer' })
    await saveScreenshot(page, 'job-agreement')
    await page.click('button:text-is("Change")')
    await page.waitForSelector('button:text-is("Save 1 result")')
    await page.waitForSelector('h1:has-text("is 100 % done")')
    expect(await page.textContent('.say p')).toBe('All tasks are decided.')
    const { campaigns } = await requester.client.job(id)
    expect(campaigns).toHaveLength(1)
    expect(await requester.client.overview(campaigns[0] ?? '')).toMatchObject({
      f: 0,
      tasks: [{ replicas: 1 }],
    })
  })

  it('DSK-9 says before the start that too few computers are connected, and lowers nothing by itself', async () => {
    const page = await openDashboardPage(requester, browser, 'new-job')
    await page.waitForSelector('text=This job needs 2 computers, but only 1 is connected.')
    expect(await page.textContent('#agreement option:checked')).toBe('Two computers must agree')
    expect(await findAccessibilityViolations(page)).toEqual([])
    await saveScreenshot(page, 'new-job-shortage')
    await page.click('button:text-is("Trust a single computer")')
    await page.waitForSelector('.shortage', { state: 'detached' })
  })

  it('DSH-1 shows a volunteer the menu for researchers only if that menu is enabled in the settings', async () => {
    const page = await openDashboardPage(volunteer, browser, 'settings')
    expect(await page.textContent('nav')).not.toContain('Jobs')
    await page.selectOption('#asking', { label: 'Always' })
    await page.waitForSelector('nav >> text=Jobs')
    await page.waitForSelector('summary:has-text("Relay")')
    await page.selectOption('#asking', { label: 'Once I use it' })
    await page.waitForSelector('#relay', { state: 'detached' })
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
