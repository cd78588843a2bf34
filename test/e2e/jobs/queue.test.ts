import { spawn, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { runAskeeAndInterrupt, runAskeeInReusedProcess, waitForCommandExit } from '../../fixtures/askee.ts'
import {
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import { openDashboardPage, saveScreenshot } from '../../fixtures/browser/window.ts'
import { AgentMeshFixture, type InProcessAgent } from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const PYTHONPATH = fileURLToPath(new URL('../../../packages/python/src', import.meta.url))
const hasPython = spawnSync('python3', ['--version']).status === 0

const mesh = new AgentMeshFixture()
let modules: CompiledTestModules
let requester: InProcessAgent
let heldBeforeRestart: string

const data = (): string => join(mesh.directory, 'requester')
const command = (...args: string[]) => runAskeeInReusedProcess([...args, '--data', data()])
const submit = async (...args: string[]): Promise<string> =>
  (await command('submit', modules.path('echo'), '--purpose', 'tests', ...args)).stdout.slice(0, 12)

beforeAll(async () => {
  modules = await compileModules(['echo'])
  const { kill } = await mesh.start('requester', [], ['--executor', 'portable'])
  await submit('--name', 'urgent\u001b[2J', '--priority', '7')
  await submit()
  heldBeforeRestart = await submit('--name', 'later')
  await command('jobs', 'hold', heldBeforeRestart)
  await command('jobs', 'priority', heldBeforeRestart, '-3')
  await kill()
  requester = await mesh.host('requester', [], { executor: 'portable' })
})
afterAll(async () => {
  await mesh.stop()
  await modules?.remove()
})

it('CMP-14 lists the queue with the names, priorities and holds from before kill -9', async () => {
  const { stdout, stderr } = await command('jobs')
  expect(stdout.trim().split('\n').slice(2)).toEqual([
    expect.stringMatching(/ running .* 7 +echo\.wasm +urgent\\u\{1b\}/),
    expect.stringMatching(/ running .* 0 +echo\.wasm +echo\.wasm$/),
    expect.stringMatching(/ held .* -3 +echo\.wasm +later$/),
  ])
  expect(stderr).toContain(`askee jobs release ${heldBeforeRestart} --data`)
  expect((await command('jobs', 'release', heldBeforeRestart)).stdout).toContain('is running')
  expect((await command('jobs', 'hold', 'ffffffff')).code).toBe(6)
  expect((await command('jobs', 'priority', heldBeforeRestart, '101')).code).toBe(2)
})

it('CLI-1 CMP-14 reports on Ctrl-C what becomes of a new and of a resumed campaign', async () => {
  const outputDir = join(mesh.directory, 'out')
  const run = ['run', modules.path('echo'), '--purpose', 'tests', '--output-dir', outputDir, '--data', data()]
  const { code, stderr } = await runAskeeAndInterrupt(run, 'f = 1\n')
  const [, id = ''] = /Interrupted. Job (\w+) goes on.*askee jobs cancel \1/.exec(stderr) ?? []
  expect([code, id.length], stderr).toEqual([null, 12])
  await command('jobs', 'hold', id)
  const resumed = await runAskeeAndInterrupt([...run, '--priority', '2'], 'is held')
  expect(resumed.stderr).toContain(`Job ${id} stays held`)
  expect(await requester.client.overview(id)).toMatchObject({ priority: 2, job: { outputDir } })
})

it.skipIf(!hasPython)('CMP-14 holds and prioritizes from Python, which reports on Ctrl-C', async () => {
  const code = `
import askee, signal, sys
signal.signal(signal.SIGINT, signal.default_int_handler)
campaign = askee.map(sys.argv[1], ["a"], purpose="tests", name="notebook", priority=1, data=sys.argv[2])
campaign.set_priority(4)
for change in campaign.hold, campaign.release:
    change()
    campaign._follow = lambda: iter(lambda: signal.raise_signal(signal.SIGINT), 0)
    try:
        next(campaign)
    except KeyboardInterrupt:
        pass
campaign.cancel()`
  const env = { PATH: process.env.PATH, PYTHONPATH }
  const { stderr } = await waitForCommandExit(
    spawn('python3', ['-Bc', code, modules.path('echo'), data()], { env }),
  )
  expect(stderr).toMatch(
    /^2 computers must agree.*\r?\n(?: {2}- .*\r?\n){3}Job \w+ stays held.*\r?\nJob \w+ goes on.*\r?\n$/,
  )
  expect((await requester.client.campaigns())[0]).toMatchObject({ priority: 4, job: { name: 'notebook' } })
})

it.skipIf(!isChromiumInstalled)('CMP-14 holds, prioritizes and releases in the window', async () => {
  const id = await submit('--name', 'Docking')
  const browser = await openChromium()
  onTestFinished(() => browser.close())
  const page = await openDashboardPage(requester, browser, 'campaigns')
  const lost = { replicas: 2, cpuTimeMs: 600_000, checkpoints: 1, checkpointCode: 'consent/storage' }
  await page.route('**/tasks?*', async (route) => {
    const work = await requester.client.campaignTasks(id, { limit: 10 })
    await route.fulfill({ json: { ...work, campaigns: [{ ...work.campaigns[0], lost }] } })
  })
  await saveScreenshot(page, 'queue')
  await page.click('text=Docking')
  await page.selectOption('#priority', { label: 'high' })
  await page.click('button:text-is("Hold")')
  await page.waitForSelector('text=It is on hold')
  expect(await requester.client.overview(id)).toMatchObject({ held: true, priority: 10 })
  expect(await page.textContent('main')).toMatch(/2 interruptions.*1 checkpoint failed/)
  expect(await findAccessibilityViolations(page)).toEqual([])
  await saveScreenshot(page, 'campaign-held')
  await page.click('button:text-is("Release")')
  await page.waitForSelector('button:text-is("Hold")')
})
