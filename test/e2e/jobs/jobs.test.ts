import { execFileSync, spawn, spawnSync } from 'node:child_process'
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { groupJobs } from '@askee/client'
import { chooseCaseCount } from '@askee/core/testing'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { runAskeeAndInterrupt, runAskeeInReusedProcess, waitForCommandExit } from '../../fixtures/askee.ts'
import {
  findAccessibilityViolations,
  isChromiumInstalled,
  openChromium,
} from '../../fixtures/browser/chromium.ts'
import { openDashboardPage, saveScreenshot } from '../../fixtures/browser/window.ts'
import { writeJobProgram } from '../../fixtures/job-program.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
const at = (name: string): string => join(mesh.directory, name)
const read = (name: string): string => readFileSync(at(name), 'utf8')
let server: InProcessAgent
let volunteer: InProcessAgent

const command = (...args: string[]) => runAskeeInReusedProcess([...args, '--data', at('server')])
const runArgs = (name: string, words: string, ...more: string[]): string[] => [
  ...['run', at('p.wasm'), '--data', at('server'), '--purpose', TEST_CONSENT_PURPOSE, '--f', '0'],
  ...['--name', name, '--output-dir', at(name), '--sweep', `w=${words}`, ...more, '--', '{w}'],
]
const run = (...args: Parameters<typeof runArgs>) => runAskeeInReusedProcess(runArgs(...args))
const jobOf = async (name: string, agent = server) =>
  groupJobs(await agent.client.campaigns()).find(({ title }) => title === name)

beforeAll(async () => {
  await writeJobProgram(at('p.wasm'))
  await writeJobProgram(at('fixed.wasm'), 0)
  server = await mesh.host('server', [], { executor: 'portable', storageBytes: 6e6 })
  volunteer = await mesh.host('volunteer', server.addresses, { executor: 'portable', slots: 1 })
  // An approved volunteer would also compute the jobs with `--admit approved`.
  await server.client.setAdmission({ mode: 'anyone' })
  await grantTestConsent(volunteer, server)
})
afterAll(() => mesh.stop())

it('CLI-1 askee resume does not claim that there is no work before it has asked', async () => {
  await volunteer.client.pause({ until: 'resumed' })
  expect((await runAskeeInReusedProcess(['resume', '--data', at('volunteer')])).stdout).toContain(
    'It is asking',
  )
})

it('CMP-18 every reader separates the succeeded from the failed tasks of a job that grew', async () => {
  await run('mixed', 'a,f1')
  await run('mixed', 'a,f1,c,t1')
  const { stdout } = await command(
    'jobs',
    '--state',
    'failed',
    '--owner',
    userInfo().username,
    '--since',
    '1h',
  )
  expect(stdout.trim().split('\n').slice(2)).toEqual([expect.stringMatching(/ failed .* 2 of 4 +2 .*mixed$/)])
  const table = await command('results', 'mixed')
  expect([table.code, table.stdout]).toEqual([
    1,
    expect.stringMatching(/w=f1 +failed +exit code 3 +started.*w=c +ok +c\n/s),
  ])
  await command('results', 'mixed', '--output-dir', at('again'))
  expect(['w=c.out', 'w=t1.err', 'w=f1.failed/stdout'].map((name) => read(`again/${name}`))).toEqual([
    'c',
    'started\n',
    'f1',
  ])
  expect((await command('results', 'mixed', '--stderr', 'w=t1')).stdout).toBe('started\n')
  expect((await command('results', 'mixed', '--stdout', 'w=x')).code).toBe(6)
  expect(await server.client.metrics()).toContain('askee_job_tasks{outcome="failed"} 2')
  await run('mixed', 'a,f1,c,t1', '--ok-exit', '3')
  expect(await jobOf('mixed')).toMatchObject({ succeeded: 3, failed: 1 })
})

it.skipIf(!isChromiumInstalled)(
  'CMP-18 the window shows, saves and deletes a job of the command line',
  async () => {
    await run('Docking', 'a,f1')
    await run('Docking', 'a,f1,c')
    const browser = await openChromium()
    onTestFinished(() => browser.close())
    const page = await openDashboardPage(server, browser, 'campaigns')
    expect(await page.textContent('li:has-text("Docking")')).toMatch(/ended with failures, 1 failed.*2 \/ 3/)
    await saveScreenshot(page, 'queue-failures')
    await page.click('text=Docking')
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.click('button:has-text("Save")'),
    ])
    const unzip =
      'import sys, zipfile; print(*map(zipfile.ZipFile(sys.argv[1]).read, ["w=c.out", "w=f1.failed/stdout"]))'
    expect(String(execFileSync('python3', ['-c', unzip, await download.path()]))).toBe("b'c' b'f1'\n")
    expect(await findAccessibilityViolations(page)).toEqual([])
    await saveScreenshot(page, 'job-failures')
    page.once('dialog', (dialog) => void dialog.accept())
    await page.click('text=Delete the job')
    await waitForCondition('the deletion', async () => (await jobOf('Docking')) === undefined)
  },
)

it('CMP-18 a job of Python counts its failures, and is fetched once it was iterated', async () => {
  const code =
    'import askee, sys; list(askee.map(sys.argv[1], ["x"], args=["f"], f=0, purpose=sys.argv[3], name="notebook", admit="anyone", data=sys.argv[2]))'
  const env = {
    ...process.env,
    PYTHONPATH: fileURLToPath(new URL('../../../packages/python/src', import.meta.url)),
  }
  const { stderr } = await waitForCommandExit(
    spawn('python3', ['-Bc', code, at('p.wasm'), at('server'), TEST_CONSENT_PURPOSE], { env }),
  )
  expect(await jobOf('notebook'), stderr).toMatchObject({
    failed: 1,
    isFetched: true,
    labels: { owner: expect.any(String) },
    campaigns: [{ admission: 'anyone' }],
  })
})

it('CMP-18 a fixed program runs only the failed tasks', async () => {
  await run('fix', 'a,f1,c')
  const { code, stderr } = await runAskeeInReusedProcess(
    runArgs('fix', 'a,f1,c', '--retry-failed').with(1, at('fixed.wasm')),
  )
  expect([code, read('fix/w=f1.out'), read('fix/w=a.out')], stderr).toEqual([0, 'f1', 'a'])
  expect(await jobOf('fix')).toMatchObject({
    state: 'finished',
    tasks: 3,
    succeeded: 3,
    isFetched: true,
    campaigns: [{ tasks: 3 }, { tasks: 1 }],
  })
})

it('CMP-18 --retry-failed runs an edited row again, and the replaced result can still be fetched', async () => {
  const args = [
    ...runArgs('edit', '').slice(0, 12),
    '--params',
    at('edit.csv'),
    '--retry-failed',
    '--',
    '{w}',
  ]
  for (const word of ['a', 'd']) {
    writeFileSync(at('edit.csv'), `sample,w\nS1,${word}\nS2,c\n`)
    const { stderr } = await runAskeeInReusedProcess(args)
    expect(read('edit/S1.out'), stderr).toBe(word)
  }
  await command('results', 'edit', '--replaced', '--output-dir', at('edit-all'))
  const outputs = readdirSync(at('edit-all')).filter((name) => name.endsWith('.out'))
  expect(outputs.map((name) => read(`edit-all/${name}`)).sort()).toEqual(['a', 'c', 'd'])
})

it('CMP-18 the table and the summary call a task failed that exceeded its time limit', async () => {
  const { stderr } = await run('endless', 'a,l1', '--time', '1s')
  expect(read('endless/results.csv')).toContain('l1,failed,,,,the task exceeded its time limit')
  expect(stderr).toContain('1 failed without output')
})

it('OPS-4 a changed command keeps the results of a deleted job, and does not list them as its own', async () => {
  await run('only', 'a,c')
  await command('jobs', 'delete', 'only')
  await runAskeeAndInterrupt(
    runArgs('only', 'a,c', '--purpose', 'no volunteer', '--env', 'A=1'),
    'Still waiting',
  )
  await command('jobs', 'cancel', 'only')
  const folder = readdirSync(at('only')).find((name) => name.startsWith('.askee-replaced-'))
  expect(read(`only/${folder}/w=a.out`)).toBe('a')
  expect(read('only/results.csv')).toContain('a,no result')
})

it('OPS-4 results that a changed command removed from the folder are not deleted until they are replaced', async () => {
  await run('typo', 'a,c')
  await runAskeeAndInterrupt(
    runArgs('typo', 'a,c', '--purpose', 'no volunteer', '--env', 'A=1'),
    'Still waiting',
  )
  await command('jobs', 'cancel', 'typo')
  expect((await command('jobs', 'delete', 'typo')).stderr).toMatch(/not fetched.*--replaced/)
  await run('typo', 'a,c', '--env', 'A=2')
  expect((await command('jobs', 'delete', 'typo')).stdout).toContain('deleted 1 job')
})

it('CMP-18 a job stops after --max-failures, also with --local', async () => {
  expect((await run('halt', 'f1,t1,l1', '--max-failures', '2')).stderr).toContain(
    'stopped after 2 failed tasks',
  )
  expect((await run('halt-here', 'f1,l1', '--max-failures', '1', '--local', '--all')).stderr).toContain(
    'stopped after 1 failed task',
  )
})

it('CMP-18 a corrected command replaces held work and stays held, and a copy of the folder is another job', async () => {
  const idle = ['--purpose', 'no volunteer']
  await runAskeeAndInterrupt(runArgs('held', 'a,c', ...idle), 'f = 0\n')
  expect((await command('jobs', 'list', 'held')).stdout).toContain('no volunteers')
  await command('jobs', 'hold', 'held')
  cpSync(at('held'), at('copy'), { recursive: true })
  await runAskeeAndInterrupt(runArgs('copy', 'a,c', ...idle, '--env', 'A=1'), 'Still waiting')
  await command('jobs', 'priority', 'held', 'copy', '-4')
  expect(
    (await runAskeeAndInterrupt(runArgs('held', 'a,c', ...idle, '--env', 'A=2'), 'is held')).stderr,
  ).toContain('cancelled job')
  expect(await jobOf('held')).toMatchObject({ state: 'held', priority: -4, tasks: 2 })
  expect((await runAskeeAndInterrupt(runArgs('held', 'd', ...idle), 'is held')).stderr).toContain(
    'tasks of an earlier command',
  )
  expect((await command('jobs', 'delete', 'held', '--force')).code).toBe(1)
  await command('jobs', 'cancel', 'held', 'copy')
  expect((await server.client.status()).campaigns.running).toEqual([])
})

it('CMP-16 a job keeps its --admit for added rows, until a command names another', async () => {
  await runAskeeAndInterrupt(runArgs('closed', 'a', '--admit', 'approved'), 'Still waiting')
  await runAskeeAndInterrupt(runArgs('closed', 'a', '--admit', 'approved'), 'sent before')
  await runAskeeAndInterrupt(runArgs('closed', 'a,c'), 'f = 0\n')
  const waiting = { state: 'running', admission: 'approved', accepted: 0 }
  expect((await jobOf('closed'))?.campaigns).toMatchObject([waiting, waiting])
  const { code, stderr } = await run('closed', 'a,c', '--admit', 'anyone')
  expect(code, stderr).toBe(0)
  expect(await jobOf('closed')).toMatchObject({ state: 'finished', tasks: 2, succeeded: 2 })
  expect((await command('trust', 'publish', 'closed')).stdout).toContain('published 0 proofs')
})

it('CMP-18 shows what a task wrote before its time ended', async () => {
  const { stderr } = await run('late', 'a,l1', '--time', '1s')
  expect(stderr).toMatch(/--local --task '?w=l1/)
  expect(await jobOf('late')).toMatchObject({ succeeded: 1, failed: 1 })
  expect((await run('late', 'a,l1', '--time', '1s', '--local', '--task', 'w=l1')).code).toBe(1)
  expect(read('late/w=l1.err')).toBe('started\n')
})

it('CLI-1 runs a program without inputs once', async () => {
  const args = [...runArgs('', '').slice(0, 8), '--', 'alone']
  expect(await runAskeeInReusedProcess(args)).toMatchObject({ code: 0, stdout: 'alone' })
  // The pipe's reader may have dropped the result.
  expect(groupJobs(await server.client.campaigns())[0]?.isFetched).toBe(false)
})

it('OPS-4 a job waits at the storage limit until fetched results are deleted', async () => {
  await runAskeeAndInterrupt(runArgs('unfetched', 'b1,b2,b3,b4'), 'f = 0\n')
  await waitForCondition('the first job', async () => (await jobOf('unfetched'))?.state === 'finished')
  const waiting = run('next', 'b5,b6,b7')
  await waitForCondition('the limit', async () => (await jobOf('next'))?.stalled === 'storage-limit')
  expect((await command('jobs')).stderr).toContain('--storage-gb')
  expect((await command('jobs', 'delete', '--older-than', '1h')).stdout).toContain('deleted 0 jobs')
  expect((await command('jobs', 'delete', '--older-than', '0s')).stderr).toContain('were not fetched')
  expect((await server.client.status()).storage.bytes).toSatisfy((bytes) => bytes > 4e6 && bytes < 6e6)
  await command('results', 'unfetched', '--output-dir', at('unfetched'))
  expect((await command('jobs', 'delete', 'unfetched')).stdout).toContain('deleted 1 job')
  expect((await waiting).code).toBe(0)
  expect((await run('unfetched', 'b1,b2,b3,b4')).stderr).toContain('4 of 4 tasks were sent before')
})

it('OPS-4 a job waits on a full disk, and continues when there is space', async ({ skip }) => {
  mkdirSync(at('small'))
  if (spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=24m,mode=700', 'none', at('small')]).status !== 0)
    skip('only root can mount a small disk')
  onTestFinished(() => void spawnSync('umount', ['-l', at('small')]))
  const small = await mesh.host('small', volunteer.addresses, { executor: 'portable' })
  onTestFinished(small.stop)
  await grantTestConsent(volunteer, small)
  const { bavail, bsize } = statfsSync(at('small'))
  writeFileSync(at('small/filler'), Buffer.alloc(bavail * bsize - 3e6))
  const waiting = run('full', 'b1,b2,b3,b4', '--data', at('small'))
  await waitForCondition('the full disk', async () => (await jobOf('full', small))?.stalled === 'disk-full')
  expect((await jobOf('full', small))?.timeLeftMs).toBeUndefined()
  rmSync(at('small/filler'))
  expect((await waiting).code).toBe(0)
  expect(readdirSync(at('full')).filter((name) => name.endsWith('.out'))).toHaveLength(4)
})

it('CMP-18 a job that is too large for one campaign is held, cancelled and deleted as one', async () => {
  const large = await mesh.host('large', [], { executor: 'portable' })
  const data = ['--data', at('large')]
  const campaigns = (...args: string[]) => runAskeeInReusedProcess(['jobs', ...args, ...data])
  // A campaign limits both the size of its inputs and their number.
  const [tasks, padding] = chooseCaseCount([2300, ['x'.repeat(15_000)]], [100_002, []])
  const args = [...runArgs('split', `1..${tasks}`, '--priority', '3', ...data), ...padding]
  await runAskeeAndInterrupt(args, 'Still waiting')
  await campaigns('hold', 'split')
  const part = { held: true, priority: 3 }
  expect(await jobOf('split', large)).toMatchObject({ tasks, campaigns: [part, part] })
  await campaigns('cancel', 'split')
  const { stdout, stderr } = await campaigns('delete', 'split')
  expect(stdout, stderr).toContain('deleted 1 job')
  expect(statSync(at('large/compute.db')).size).toBeLessThan(1e6)
})

it('STO-3 askee results still prints its JSON if a result was changed, and leaves that file', async () => {
  await run('changed', 'a')
  writeFileSync(at('changed/w=a.out'), 'mine')
  const { code, stdout, stderr } = await command(
    'results',
    'changed',
    '--output-dir',
    at('changed'),
    '--json',
  )
  expect(JSON.parse(stdout).tasks).toMatchObject([{ name: 'w=a' }])
  expect(stderr).toContain('w=a.out was changed')
  expect([code, read('changed/w=a.out')]).toEqual([0, 'mine'])
})

it("WSM-12 a folder and its job have only the last sweep's results, and get the others back without computing", async () => {
  const listed = async () => ({
    files: readdirSync(at('shortened')).filter((name) => name.endsWith('.out')),
    tasks: (await jobOf('shortened'))?.tasks,
  })
  await run('shortened', 'one,six,seven')
  expect((await run('shortened', 'one,zero')).stderr).toMatch(/moved .*w=s.* to .*\.askee-replaced-/)
  expect(await listed()).toEqual({ files: ['w=one.out', 'w=zero.out'], tasks: 2 })
  await run('shortened', 'one,six,zero')
  expect(await listed()).toEqual({ files: ['w=one.out', 'w=six.out', 'w=zero.out'], tasks: 3 })
  expect((await jobOf('shortened'))?.campaigns).toHaveLength(2)
})
