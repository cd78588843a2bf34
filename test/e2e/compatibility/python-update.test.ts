/** Python jobs that the last release has begun, on the real runtime. */
import { spawn } from 'node:child_process'
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ASKEE_BIN_PATH, type FinishedCommand, waitForCommandExit } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'
import { verifyOffline } from '../../fixtures/records.ts'
import { buildReleasedVersion, releasedVersionSkipReason } from '../../fixtures/released.ts'

const FILES = {
  'helper.py': 'def square(n):\n    return n * n\n',
  'script.py': `import multiprocessing, sys, helper
with multiprocessing.Pool(2) as pool:
    print(sum(pool.map(helper.square, range(int(input())))), sys.maxsize > 2**32)`,
  'function.py': `import dataclasses, json, random, sys, askee, helper
@dataclasses.dataclass
class Model:
    offset: int
    def run(self, n):
        return helper.square(n) + self.offset, random.random()
results = askee.map(Model(1).run, range(int(sys.argv[1])), f=0, batch_size=2, data="../requester")
print(json.dumps({"id": results.id, "values": results.values()}))`,
  'review.py': `import json, askee
results = askee.results("job.zip")
print(json.dumps([[one.input for one in results], results.values(), type(results[0].value).__name__]))`,
  'a.txt': '3',
  'b.txt': '4',
}

describe.skipIf(releasedVersionSkipReason() !== undefined)('after an update from the last release', () => {
  const mesh = new AgentMeshFixture()
  const project = join(mesh.directory, 'project')
  let requester: RunningAgent
  let firstRun: { id: string; values: unknown[] }

  /** Runs a program in the project's folder, with the command and the Python package of one version. */
  async function run(main: string, program: string, ...args: string[]): Promise<FinishedCommand> {
    const env = {
      ...process.env,
      ASKEE_COMMAND: main,
      PYTHONPATH: join(main, '../../../../packages/python/src'),
      PYTHONDONTWRITEBYTECODE: '1',
    }
    const ended = await waitForCommandExit(spawn(program, args, { cwd: project, env }))
    expect(ended.code, ended.stderr).toBe(0)
    return ended
  }

  function runScript(main: string): Promise<FinishedCommand> {
    const options = ['--each', '*.txt', '--f', '0', '--output-dir', 'out', '--data', '../requester']
    return run(main, process.execPath, main, 'run', 'script.py', ...options)
  }

  async function runFunction(main: string, items: number): Promise<typeof firstRun> {
    return JSON.parse((await run(main, 'python3', 'function.py', String(items))).stdout)
  }

  /** Runs the action, and returns the number of tasks that it has sent. */
  async function countSentTasks(action: () => Promise<unknown>): Promise<number> {
    const count = async () => (await requester.client.campaigns()).reduce((sum, { tasks }) => sum + tasks, 0)
    const before = await count()
    await action()
    return (await count()) - before
  }

  beforeAll(async () => {
    mkdirSync(project)
    for (const [name, text] of Object.entries(FILES)) writeFileSync(join(project, name), text)
    const { main } = await buildReleasedVersion()
    const released = await mesh.start('requester', [], [], main)
    const volunteer = await mesh.start('volunteer', released.addresses, [], main)
    await grantTestConsent(volunteer, released, { ramMbMax: 4096, storageGbMax: 2 })
    await released.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
    await runScript(main)
    firstRun = await runFunction(main, 4)
    await run(
      main,
      process.execPath,
      main,
      'record',
      firstRun.id,
      '--output',
      'job.zip',
      '--data',
      '../requester',
    )
    // Only the researcher updates.
    await released.stop()
    requester = await mesh.start('requester', volunteer.addresses)
  }, 1_200_000)
  afterAll(() => mesh.stop())

  it("WSM-13 a script's results are moved aside and computed again, but only once", async () => {
    const read = (pattern: string): string[] =>
      globSync(pattern, { cwd: project })
        .sort()
        .map((path) => readFileSync(join(project, path), 'utf8'))
    const { stderr } = await runScript(ASKEE_BIN_PATH)
    expect(stderr).toMatch(/moved .* and 1 more to .*had 32 bits/s)
    expect(read('out/.askee-replaced-*/*.out')).toEqual(['5 False\n', '14 False\n'])
    writeFileSync(join(project, 'c.txt'), '5')
    expect(await countSentTasks(() => runScript(ASKEE_BIN_PATH))).toBe(1)
    expect(read('out/*.out')).toEqual(['5 True\n', '14 True\n', '30 True\n'])
  })

  it("OPS-7 CMP-24 the record of a function's job verifies, and gives its items and values", async () => {
    const verified = await verifyOffline(join(project, 'job.zip'), '--sample', '1')
    expect(verified.stdout, verified.stderr).toContain('Verified: nothing differs.')
    const { stdout, stderr } = await run(ASKEE_BIN_PATH, 'python3', 'review.py')
    expect(JSON.parse(stdout)).toEqual([[0, 1, 2, 3], firstRun.values, 'tuple'])
    expect(stderr).toContain('Nothing was replayed')
  })

  it("OPS-7 CMP-24 the released command saves and verifies the updated agent's record", async () => {
    const { main } = await buildReleasedVersion()
    const released = (...words: string[]) => run(main, process.execPath, main, ...words)
    await released('record', firstRun.id, '--output', 'again.zip', '--data', '../requester')
    const { stdout } = await released('verify', 'again.zip', '--sample', '0', '--json')
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'verified' })
  })

  it('OPS-7 a local run recognizes the results in that folder as its own', async () => {
    const command = ['run', 'script.py', '--local', '--each', 'a.txt', '--f', '0', '--output-dir', 'out']
    const { stderr } = await run(ASKEE_BIN_PATH, process.execPath, ASKEE_BIN_PATH, ...command)
    expect(stderr).not.toContain('another program')
  })

  it("WSM-13 a function's job stays readable, and its script starts a new one", async () => {
    const secondRun = await runFunction(ASKEE_BIN_PATH, 4)
    expect(secondRun.id).not.toBe(firstRun.id)
    const repeat = async () => expect(await runFunction(ASKEE_BIN_PATH, 4)).toEqual(secondRun)
    expect(await countSentTasks(repeat)).toBe(0)
    const read = `import askee, json; print(json.dumps(askee.results("${firstRun.id}", data="../requester").values()))`
    expect(JSON.parse((await run(ASKEE_BIN_PATH, 'python3', '-c', read)).stdout)).toEqual(firstRun.values)
  })
})
