/** One job, sent through each of the four entrances and then read through all of them. */
import { execFile, spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { promisify } from 'node:util'
import { groupJobs, type QueuedJob } from '@askee/client'
import { extract } from '@electron-internal/extract-zip'
import type { Browser, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { connect, verify } from '../../../apps/cli/src/api.ts'
import { ASKEE_BIN_PATH, type FinishedCommand, waitForCommandExit } from '../../fixtures/askee.ts'
import { isChromiumInstalled, openChromium } from '../../fixtures/browser/chromium.ts'
import { openDashboardPage, releaseBrowserWindows, saveScreenshot } from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type InProcessAgent, TEST_CONSENT_PURPOSE } from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'
import { PYTHON_PACKAGE_PATH } from '../../fixtures/python-folder.ts'

/** The program prints its input, fails if that begins with `!`, and never ends if it begins with `*`. */
const FIRST = ['!out of memory', 'one', '*']
const CORRECTED = ['zero', 'one', 'two']
const ADVICE = /The program reports a lack of memory\. It had \d+ MiB[^\n]*?\./
const TERMS = { purpose: TEST_CONSENT_PURPOSE, kind: 'scientific-compute', f: 0 } as const

const mesh = new AgentMeshFixture()
const data = join(mesh.directory, 'requester')
let modules: CompiledTestModules
let browser: Browser
let requester: InProcessAgent

/** A researcher's folder. Its inputs are named by their positions, as Python names its tasks. */
function createFolder(): string {
  const folder = mkdtempSync(join(mesh.directory, 'home-'))
  mkdirSync(join(folder, 'in'))
  writeFileSync(join(folder, 'head.txt'), '> ')
  return folder
}

function writeInputs(folder: string, inputs: readonly string[]): void {
  for (const [i, input] of inputs.entries()) writeFileSync(join(folder, 'in', String(i)), input)
}

function askee(cwd: string, ...args: string[]): Promise<FinishedCommand> {
  const stdio = ['ignore', 'pipe', 'pipe'] as const
  const [command = '', ...rest] = args
  return waitForCommandExit(
    spawn(process.execPath, [ASKEE_BIN_PATH, command, '--data', data, ...rest], { cwd, stdio: [...stdio] }),
  )
}

async function python(cwd: string, code: string): Promise<string> {
  writeFileSync(
    join(cwd, 'script.py'),
    `import askee, json, pathlib\nDATA = ${JSON.stringify(data)}\n${code}`,
  )
  const env = {
    ...process.env,
    PYTHONPATH: join(PYTHON_PACKAGE_PATH, 'src'),
    ASKEE_COMMAND: ASKEE_BIN_PATH,
    ASKEE_CACHE: join(mesh.directory, 'cache'),
  }
  return (await promisify(execFile)('python3', ['-B', 'script.py'], { cwd, env })).stdout
}

/** Sends the inputs of a folder, or their changes, and resolves when the job has ended. */
type Send = (folder: string, name: string) => Promise<unknown>
const windowJobs = new Map<string, string>()
const SENDERS: Readonly<Record<string, Send>> = {
  command: (folder, name) =>
    askee(
      ...[folder, 'run', modules.path('prefix'), '--name', name, '--purpose', TERMS.purpose, '--f', '0'],
      ...['--each', 'in/*', '--files', 'head.txt', '--output-dir', 'out', '--', 'head.txt'],
    ),
  async typescript(cwd, name) {
    const options = { ...TERMS, cwd, name, each: ['in/*'], files: ['head.txt'], args: ['head.txt'] }
    const events = (await connect({ data })).run(modules.path('prefix'), { ...options, outputDir: 'out' })
    await Array.fromAsync(events).catch((error) => expect(error).toMatchObject({ code: 'run/incomplete' }))
  },
  python: (folder, name) =>
    python(
      folder,
      `inputs = sorted(pathlib.Path("in").iterdir())
options = dict(args=["head.txt"], files=["head.txt"], name="${name}", purpose="${TERMS.purpose}", f=0, data=DATA)
list(askee.map(${JSON.stringify(modules.path('prefix'))}, inputs, **options))`,
    ),
  async window(folder, name) {
    const { client } = requester
    const upload = (path: string): Blob => new Blob([readFileSync(path)])
    let id = windowJobs.get(name)
    if (id === undefined) {
      id = (await client.createJob()).id
      windowJobs.set(name, id)
      await client.addJobFile(id, 'program', 'prefix.wasm', upload(modules.path('prefix')))
      await client.addJobFile(id, 'shared', 'head.txt', upload(join(folder, 'head.txt')))
      for (const task of '012')
        await client.addJobFile(id, 'inputs', `in/${task}`, upload(join(folder, 'in', task)))
      await client.startJob(id, { ...TERMS, args: ['head.txt'], name })
    } else for (const task of '20') await client.replaceJobInput(id, task, upload(join(folder, 'in', task)))
    await expect.poll(async () => (await client.job(id)).state).toBe('ended')
  },
}

async function findJob(name: string): Promise<QueuedJob | undefined> {
  return groupJobs(await requester.client.campaigns()).find(({ title }) => title === name)
}

/** The visible files of an output folder. */
function readFolder(path: string): Record<string, string> {
  const files = readdirSync(path, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.startsWith('.'))
    .map(({ parentPath, name }) => join(parentPath, name))
  return Object.fromEntries(files.map((file) => [relative(path, file), readFileSync(file, 'utf8')]))
}

function withoutTimes(files: Record<string, string>): Record<string, string | undefined> {
  return { ...files, 'results.csv': files['results.csv']?.replace(/,\d+\.\d{3},/g, ',,') }
}

/** Reads a job through all four entrances, checks that they agree, and returns what they show. */
async function readEverywhere(name: string, page: Page, headline: string) {
  const folder = createFolder()
  const { id, succeeded, failed, tasks } = (await findJob(name)) as QueuedJob
  const command = await askee(folder, 'results', name, '--output-dir', 'fetched')
  const files = readFolder(join(folder, 'fetched'))
  expect(command.stderr).toContain(`${succeeded} of ${tasks} tasks succeeded, ${failed} failed`)
  const advice = ADVICE.exec(command.stderr)?.[0]

  await page.waitForSelector(`.say:has-text("${headline}")`)
  const save = async (button: RegExp): Promise<string> => {
    const click = page.getByRole('button', { name: button }).click()
    return (await Promise.all([page.waitForEvent('download'), click]))[0].path()
  }
  await extract(await save(new RegExp(`^Save ${succeeded} results?$`)), { dir: join(folder, 'saved') })
  expect(readFolder(join(folder, 'saved'))).toEqual(files)
  expect(readFileSync(await save(/^Save the table/), 'utf8')).toBe(files['results.csv'])
  expect(ADVICE.exec((await page.textContent('main')) ?? '')?.[0]).toBe(advice)
  const listed = await page.locator('.task-list button[aria-expanded]').allTextContents()

  const outputs = await python(
    folder,
    `results = sorted(askee.results("${name}", data=DATA), key=lambda result: result.index)
print(json.dumps([result.error or result.text for result in results]))`,
  )

  const agent = await connect({ data })
  const record = await agent.record(name, { output: join(folder, 'record.zip') })
  const verified = await verify(record.path)
  const listing = await requester.client.jobRecordListing(id, {})
  const receiptsOf = ({ contents }: Pick<typeof record, 'contents'>) =>
    contents.find(({ kind }) => kind === 'receipts')?.count ?? 0
  expect([record.tasks, listing.tasks, verified.tasks]).toEqual([tasks, tasks, tasks])
  expect([receiptsOf(record), receiptsOf(listing)]).toEqual(Array(2).fill(verified.receipts.verified))
  return {
    counts: [succeeded, failed, tasks],
    files: withoutTimes(files),
    listed,
    advice,
    outputs: JSON.parse(outputs) as string[],
  }
}

describe.skipIf(!isChromiumInstalled)('a job (needs Chromium at /usr/bin/chromium)', () => {
  beforeAll(async () => {
    modules = await compileModules(['prefix'])
    requester = await mesh.host('requester')
    await mesh.hostVolunteer('volunteer', requester)
    browser = await openChromium()
  })
  afterEach(() => releaseBrowserWindows(browser))
  afterAll(async () => {
    await browser?.close()
    await mesh.stop()
    modules?.remove()
  })

  it.each(Object.entries(SENDERS))(
    'CMP-26 looks the same everywhere if it comes from: %s',
    async (name, send) => {
      const folder = createFolder()
      writeInputs(folder, FIRST)
      const sending = send(folder, name)
      await expect.poll(() => findJob(name)).toMatchObject({ succeeded: 1, failed: 1 })
      const address = windowJobs.has(name)
        ? `job/${windowJobs.get(name)}`
        : `campaign/${(await findJob(name))?.id}`
      const page = await openDashboardPage(requester, browser, address)
      await page.click('button:text-is("End the job")')
      await sending
      // Python's inputs need not be files, so its table has the tasks' names.
      const [column, prefix] = name === 'python' ? ['task', ''] : ['input', 'in/']
      const tableOf = (...rows: string[]) =>
        `${column},status,exit_code,cpu_seconds,output,error,answer\n${rows.map((row, i) => `${prefix}${i},${row}\n`).join('')}`

      const ended = await readEverywhere(name, page, `“${name}” is 33 % done. 1 task failed.`)
      expect(ended).toEqual({
        counts: [1, 1, 3],
        listed: ['0', '1', '2'],
        advice: expect.any(String),
        outputs: [expect.stringContaining('exit code 3'), '> one', expect.stringContaining('cancelled')],
        files: {
          '0.err': '!out of memory',
          [join('0.failed', 'stdout')]: '> ',
          '1.out': '> one',
          'results.csv': tableOf(
            'failed,3,,0.failed/stdout,exit code 3,',
            'ok,0,,1.out,,> one',
            'no result,,,,,',
          ),
        },
      })
      await saveScreenshot(page, `ended-job-of-${name}`)

      writeInputs(folder, CORRECTED)
      await send(folder, name)
      // In Python, a changed item that had not failed starts a new job, which reuses the results.
      if (name === 'python') await page.evaluate(`location.hash = 'campaign/${(await findJob(name))?.id}'`)
      const corrected = await readEverywhere(name, page, `“${name}” is 100 % done.`)
      expect(corrected).toEqual({
        counts: [3, 0, 3],
        listed: ['0', '1', '2'],
        advice: undefined,
        outputs: ['> zero', '> one', '> two'],
        files: {
          ...Object.fromEntries(CORRECTED.map((input, i) => [`${i}.out`, `> ${input}`])),
          'results.csv': tableOf(...CORRECTED.map((input, i) => `ok,0,,${i}.out,,> ${input}`)),
        },
      })
      if (name === 'command' || name === 'typescript')
        expect(withoutTimes(readFolder(join(folder, 'out')))).toEqual(corrected.files)
    },
  )

  it('CMP-26 is sent once by two commands that start together on one folder', async () => {
    const folder = createFolder()
    writeInputs(folder, CORRECTED)
    const send = () => (SENDERS.command as Send)(folder, 'twice')
    expect(await Promise.all([send(), send()])).toMatchObject([{ code: 0 }, { code: 0 }])
    const sent = (await requester.client.campaigns()).filter(({ job }) => job?.name === 'twice')
    expect(sent).toHaveLength(1)
  })
})
