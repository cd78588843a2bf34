/** A function and a script with NumPy, on the real runtime and with default options, while one of three volunteers lies. */
import { spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ASKEE_BIN_PATH, type FinishedCommand, waitForCommandExit } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { PYTHON_PACKAGE_PATH } from '../../fixtures/python-folder.ts'
import { installScientificPython } from '../../fixtures/scientific-python.ts'

const FUNCTION = `import askee, numpy as np
def gram(size):
    matrix = np.arange(size * size).reshape(size, size) * 10**5
    return matrix @ matrix.T
sizes = range(1, 7)
results = askee.map(gram, sizes, data="requester")
print([np.array_equal(value, gram(size)) for value, size in zip(results.values(), sizes)])
print(results.comparison["summary"])`
const SCRIPT = `import sys, numpy as np
print(np.loadtxt(sys.stdin, delimiter=",").sum(axis=0).tolist(), np.arange(10**5).sum())`

describe('the real Python runtime', () => {
  const mesh = new AgentMeshFixture()
  const at = (name: string): string => join(mesh.directory, name)
  let requester: InProcessAgent
  let env: NodeJS.ProcessEnv

  async function grant(volunteer: InProcessAgent): Promise<void> {
    await grantTestConsent(volunteer, requester, { ramMbMax: 4096, storageGbMax: 2 })
    const isConnected = async () =>
      (await requester.client.status()).peers.some((node) => node === volunteer.node)
    await waitForCondition('the volunteer is connected', isConnected)
  }

  /**
   * Runs a program that sends a job, and expects that only a new liar is accused. The honest volunteers start once that liar has
   * voted, so that it is sure to take part.
   */
  async function runWithLiar(name: string, program: string, ...args: string[]): Promise<FinishedCommand> {
    const earlier = new Set((await requester.client.campaigns()).map(({ id }) => id))
    const listNew = async () => (await requester.client.campaigns()).filter(({ id }) => !earlier.has(id))
    const liar = await mesh.hostLiar(name, requester.addresses)
    await grant(liar)
    const running = waitForCommandExit(spawn(program, args, { cwd: mesh.directory, env }))
    let hasEnded = false
    void running.then(() => {
      hasEnded = true
    })
    const hasVoted = async () => (await listNew()).some(({ answered = 0 }) => answered > 0)
    await waitForCondition('the liar has voted', async () => hasEnded || (await hasVoted()), 900)
    const honest = await Promise.all(['a', 'b'].map((one) => mesh.start(one, requester.addresses)))
    for (const volunteer of honest) await grant(volunteer)
    const ended = await running
    expect(ended.code, ended.stderr).toBe(0)
    const overviews = await Promise.all((await listNew()).map(({ id }) => requester.client.overview(id)))
    const accused = overviews.flatMap((overview) => overview.accused.map(({ node }) => node))
    expect(new Set(accused)).toEqual(new Set([liar.node]))
    await Promise.all([liar, ...honest].map((volunteer) => volunteer.stop()))
    return ended
  }

  beforeAll(async () => {
    const bin = installScientificPython()
    env = {
      ...process.env,
      PATH: bin + delimiter + process.env.PATH,
      ASKEE_COMMAND: ASKEE_BIN_PATH,
      PYTHONPATH: join(PYTHON_PACKAGE_PATH, 'src'),
      PYTHONDONTWRITEBYTECODE: undefined,
      PYTHONPYCACHEPREFIX: join(bin, '../bytecode'),
    }
    requester = await mesh.host('requester')
    await requester.client.createInvitation({ purpose: TEST_CONSENT_PURPOSE, kinds: ['scientific-compute'] })
  })
  afterAll(() => mesh.stop())

  it('WSM-8 WSM-13 returns the right arrays of a function although a volunteer lies', async () => {
    writeFileSync(at('function.py'), FUNCTION)
    const { stdout } = await runWithLiar('first-liar', 'python3', 'function.py')
    expect(stdout).toMatch(
      /^\[True(?:, True){5}\]\nCompared [1-9] of 6 items with your own Python: none differed/,
    )
  })

  it('WSM-8 WSM-13 writes the right outputs of a script although a volunteer lies', async () => {
    writeFileSync(at('script.py'), SCRIPT)
    writeFileSync(at('a.csv'), '1,2\n3,4\n')
    writeFileSync(at('b.csv'), '0.5,1\n0.25,1\n')
    const options = ['--each', '*.csv', '--output-dir', 'out', '--data', 'requester']
    await runWithLiar('second-liar', process.execPath, ASKEE_BIN_PATH, 'run', 'script.py', ...options)
    const outputs = ['a', 'b'].map((name) => readFileSync(at(`out/${name}.csv.out`), 'utf8'))
    expect(outputs).toEqual(['[4.0, 6.0] 4999950000\n', '[0.75, 2.0] 4999950000\n'])
  })
})
