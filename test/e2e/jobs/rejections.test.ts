/** A task that missed a file fails for every reader of its job, whichever entrance has sent it. */
import { execFile } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { groupJobs } from '@askee/client'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { connect } from '../../../apps/cli/src/api.ts'
import { raiseNestedSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import { compileForWasi } from '../../../packages/wasi/test/programs/compile.ts'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'
import { AgentMeshFixture, type InProcessAgent, TEST_CONSENT_PURPOSE } from '../../fixtures/mesh.ts'
import { PYTHON_PACKAGE_PATH } from '../../fixtures/python-folder.ts'

const program = compileForWasi('environment.c')
const ARGS = ['exists', 'offset.txt']
const CAUSE = /looked for '?offset\.txt'?, which exists on this computer but was not sent/
const mesh = new AgentMeshFixture()
const data = join(mesh.directory, 'requester')
const env = { ...process.env, PYTHONPATH: join(PYTHON_PACKAGE_PATH, 'src'), ASKEE_COMMAND: ASKEE_BIN_PATH }
let requester: InProcessAgent

async function python(cwd: string, code: string): Promise<string> {
  writeFileSync(join(cwd, 'script.py'), `import askee\nDATA = ${JSON.stringify(data)}\n${code}`)
  return (await promisify(execFile)('python3', ['-B', 'script.py'], { cwd, env })).stdout
}

const SENDERS = {
  async typescript(cwd: string, name: string, absent: string[]) {
    const terms = { purpose: TEST_CONSENT_PURPOSE, kind: 'scientific-compute', f: 0 } as const
    const options = { ...terms, cwd, name, absent, each: ['in/0'], args: ARGS, outputDir: 'out' }
    await Array.fromAsync((await connect({ data })).run(join(cwd, 'p.wasm'), options)).catch(String)
  },
  python: (cwd: string, name: string, absent: string[]) =>
    python(
      cwd,
      `options = dict(name="${name}", purpose="${TEST_CONSENT_PURPOSE}", f=0, data=DATA)
list(askee.map("p.wasm", [""], args=${JSON.stringify(ARGS)}, absent=${JSON.stringify(absent)}, **options))`,
    ),
}

describe.runIf(program)('a task that missed a file', () => {
  beforeAll(async () => {
    requester = await mesh.host('requester')
    await mesh.hostVolunteer('volunteer', requester)
  })
  afterAll(() => mesh.stop())

  it.each(Object.entries(SENDERS))(
    'WSM-12 fails everywhere until that is declared absent, if it comes from: %s',
    async (name, send) => {
      const cwd = mkdtempSync(join(mesh.directory, 'home-'))
      mkdirSync(join(cwd, 'in'))
      for (const path of ['in/0', 'offset.txt']) writeFileSync(join(cwd, path), '7')
      writeFileSync(join(cwd, 'p.wasm'), program as Uint8Array)
      const read = async () => {
        const job = groupJobs(await requester.client.campaigns()).find(({ title }) => title === name)
        const words = [ASKEE_BIN_PATH, 'results', name, '--data', data, '--output-dir', 'fetched']
        await promisify(execFile)(process.execPath, words, { cwd }).catch(String)
        const { failures } = await requester.client.campaignTasks(job?.id ?? '', { limit: 1 })
        return {
          counts: [job?.succeeded, job?.failed, job?.campaigns.length],
          hasOutput: readdirSync(join(cwd, 'fetched')).includes('0.out'),
          error: await python(cwd, `print(askee.results("${name}", data=DATA)[0].error)`),
          window: failures.map(({ code }) => code),
        }
      }
      await send(cwd, name, [])
      const cause = expect.stringMatching(CAUSE)
      expect(await read()).toEqual({ counts: [0, 1, 1], hasOutput: false, error: cause, window: [cause] })
      const [{ id = '' } = {}] = groupJobs(await requester.client.campaigns()).filter(
        (one) => one.title === name,
      )
      await expect(requester.client.jobRecordListing(id, {})).rejects.toThrow(CAUSE)
      await send(cwd, name, ['*.txt'])
      expect(await read()).toEqual({ counts: [1, 0, 1], hasOutput: true, error: 'None\n', window: [] })
    },
  )

  it('WSM-12 fails for a later reader if its script has not waited for it', async () => {
    onTestFinished(raiseNestedSandboxPriority())
    const cwd = mkdtempSync(join(mesh.directory, 'home-'))
    mkdirSync(join(cwd, 'sent'))
    for (const path of ['sent/a.txt', 'offset.txt', 'optional.txt']) writeFileSync(join(cwd, path), '7')
    await python(
      cwd,
      `import os
os.environ["STUDY"] = "1"
def look(name):
    return os.listdir(name) if name == "sent" else os.getenv(name) if name.isupper() else os.path.exists(name)
names = ["sent", "nowhere", "optional.txt", "UNSET", "offset.txt", "STUDY"]
options = dict(purpose="${TEST_CONSENT_PURPOSE}", f=0, data=DATA, batch_size=3)
askee.map(look, names, name="left", files=["sent"], absent=["optional.txt"], **options)`,
    )
    const job = groupJobs(await requester.client.campaigns()).find(({ title }) => title === 'left')
    await Array.fromAsync(requester.client.results(job?.id ?? ''))
    await expect(requester.client.jobRecordListing(job?.id ?? '', {})).rejects.toThrow('askee results')

    const code = 'print(*(one.error or one.value for one in askee.results("left", data=DATA)), sep="\\n")'
    expect((await python(mesh.directory, code)).trim().split('\n')).toEqual([
      ...["['a.txt']", 'False', 'False', 'None'],
      expect.stringMatching(CAUSE),
      expect.stringContaining('variable STUDY'),
    ])
  })
})
