/** Scripts that run again, with real agents and the real runtime. packages/jobs/test/continuation.test.ts has the rules. */
import { spawn } from 'node:child_process'
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { groupJobs } from '@askee/client'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { raiseNestedSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import { ASKEE_BIN_PATH, askee, waitForCommandExit } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { PYTHON_PACKAGE_PATH, pythonTestSkipReason } from '../../fixtures/python-folder.ts'

/** Its arguments are the job's name, what it does, and the items. */
const SCRIPT = `import askee, json, os, sys
name, mode, *words = sys.argv[1:]
items = [int(word) for word in words]
options = dict(name=name, f=0, batch_size=100, compare="off", data="../requester")

def divide(n):
    return 60 // n

def values_of(results):
    return [None if result.error else result.value for result in results]

if mode == "executor":
    with askee.Executor(**options) as executor:
        values = [executor.submit(divide, item).result() for item in items]
else:
    results = askee.map(divide, items, **options)
    if mode == "killed":
        os._exit(0)
    values = values_of(results)
stored = askee.results(name, data="../requester")
print(json.dumps({"values": values, "stored": values_of(stored), "tasks": stored.confidence["results"]}))
`

describe.skipIf(pythonTestSkipReason() !== null)('a job of functions', { timeout: 600_000 }, () => {
  const mesh = new AgentMeshFixture()
  let folder = join(mesh.directory, 'study')
  let requester: RunningAgent
  let volunteer: RunningAgent

  function start(words: string) {
    const variables = { ASKEE_COMMAND: ASKEE_BIN_PATH, PYTHONPATH: join(PYTHON_PACKAGE_PATH, 'src') }
    const args = ['-B', 'main.py', ...words.split(' ')]
    return spawn('python3', args, { cwd: folder, env: { ...process.env, ...variables } })
  }

  async function finish(script: ReturnType<typeof start>) {
    const { code, stdout, stderr } = await waitForCommandExit(script)
    expect(code, stderr).toBe(0)
    return { ...JSON.parse(stdout || '{}'), stderr }
  }

  const run = (words: string) => finish(start(words))
  const listCampaigns = async (name: string) =>
    (await requester.client.campaigns()).filter(({ job }) => job?.name === name)

  beforeAll(async () => {
    mkdirSync(folder)
    writeFileSync(join(folder, 'main.py'), SCRIPT)
    requester = await mesh.start('requester')
    volunteer = await mesh.start('volunteer', requester.addresses)
    await grantTestConsent(volunteer, requester, { ramMbMax: 4096, storageGbMax: 2 })
    await requester.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
  }, 600_000)
  // Tasks run at idle priority, and would starve beside other tests.
  beforeAll(() => raiseNestedSandboxPriority(1000))
  afterAll(() => mesh.stop())

  it('CMP-24 continues after a kill, an added, a reordered and an edited item, and a moved folder', async () => {
    await run('moved killed 1 0 2')
    const failing = await run('moved map 1 0 2')
    expect(failing).toMatchObject({ values: [60, null, 30], stored: [60, null, 30] })
    expect(failing.stderr).toMatch(/3 of 3 items were sent before.*Sending 1 of those again/s)
    renameSync(folder, `${folder}-2`)
    folder += '-2'
    const values = [15, 30, 20, 60]
    expect(await run('moved map 4 2 3 1')).toMatchObject({
      values,
      stored: values,
      tasks: 2,
      stderr: expect.stringContaining('2 of 4 items were sent before'),
    })
    const data = ['--data', join(mesh.directory, 'requester')]
    const { stdout } = await askee([
      'results',
      'moved',
      '--output-dir',
      join(folder, 'out'),
      '--json',
      ...data,
    ])
    expect(JSON.parse(stdout).confidence.results).toBe(2)
    expect(readColumn(join(folder, 'out/results.csv'))).toEqual(values)
    expect(groupJobs(await listCampaigns('moved'))).toMatchObject([{ failed: 0 }])
  })

  it("CMP-24 continues an executor's job, and leaves it for other calls", async () => {
    await run('pool executor 1 2')
    expect(await run('pool executor 1 2')).toMatchObject({ values: [60, 30], stored: [60, 30] })
    expect(await listCampaigns('pool')).toHaveLength(2)
    expect(await run('pool executor 1')).toMatchObject({ values: [60], stored: [60] })
    expect(await run('pool executor 1 2')).toMatchObject({ stored: [60, 30] })
  })

  it('CMP-24 OPS-9 is sent once by two scripts that start at once, and both wait for a restarting agent', async () => {
    await volunteer.client.pause({ until: 'resumed' })
    const scripts = [start('twice map 5 6'), start('twice map 5 6')]
    for (const script of scripts) onTestFinished(() => void script.kill())
    const ended = Promise.all(scripts.map(finish))
    let notices = ''
    for (const { stderr } of scripts) stderr.on('data', (text) => (notices += text))
    await waitForCondition('a continued job', async () => notices.includes('Continuing job'), 300_000)
    await requester.stop()
    await waitForCondition('two notices', async () => notices.split('The agent has stopped').length === 3)
    requester = await mesh.start('requester', volunteer.addresses)
    await volunteer.client.resumeWork()
    expect(await ended).toMatchObject(scripts.map(() => ({ values: [12, 10], stored: [12, 10] })))
    expect(await listCampaigns('twice')).toHaveLength(1)
  })
})

/** Reads the column `value`. */
function readColumn(path: string): number[] {
  const [, ...rows] = readFileSync(path, 'utf8').trim().split('\n')
  return rows.map((row) => Number(row.split(',')[2]))
}
