import { execFile, spawn, spawnSync } from 'node:child_process'
import { cpSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { AGENT_PROCESS_FILE, type AgentProcessRecord, inspectProcess } from '@askee/client'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ASKEE_BIN_PATH } from '../../../test/fixtures/askee.ts'
import { buildOnce } from '../../../test/fixtures/build-once.ts'
import { discoverPythonTests } from '../../../test/fixtures/python-tests.ts'
import { encodeProgramOutput } from './mock-agent.ts'
import { createResearcherFixture, programWithoutMemoryMaximum, withoutSeedsAndDates } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printToStdout: vi.fn(),
}))

const PACKAGE = fileURLToPath(new URL('../../../packages/python/', import.meta.url))
const hasPython = spawnSync('python3', ['-c', 'import sys; assert sys.version_info >= (3, 15)']).status === 0
/** A copy with bytecode, so that hundreds of processes need not compile the package. Hashes keep it valid for a task's copies. */
const PYTHONPATH = buildOnce('python-package', (folder) => {
  cpSync(join(PACKAGE, 'src'), folder, { recursive: true })
  spawnSync('python3', ['-m', 'compileall', '--invalidation-mode', 'checked-hash', folder])
})

async function python(cwd: string, code: string): Promise<string[]> {
  const env = {
    PATH: process.env.PATH,
    PYTHONPATH,
    ASKEE_CACHE: join(cwd, 'cache'),
    ASKEE_COMMAND: ASKEE_BIN_PATH,
  }
  const { stdout } = await promisify(execFile)('python3', ['-B', '-c', `import askee, pathlib\n${code}`], {
    cwd,
    env,
  })
  return stdout.trim().split('\n')
}

describe.skipIf(!hasPython || process.platform === 'win32')('askee.map', () => {
  it.each([
    ['', []],
    ['time="1h30m", memory_mb=512, fuel=1e13', ['--time', '90m', '--memory-mb', '512', '--fuel', '1e13']],
  ])('CMP-1 sends the same limits and inputs as askee run (%s)', async (options, words) => {
    const { at, write, run, agent } = await createResearcherFixture({ a: '1' })
    write('p.wasm', programWithoutMemoryMaximum())
    await run(['a'], ...words)
    const code = `print(next(askee.map("p.wasm", [pathlib.Path("a")], data=".", ${options})).text)`
    expect(await python(at('.'), code)).toEqual(['1'])
    const { module: _, job: __, idempotencyKey: ___, ...fromRun } = withoutSeedsAndDates(agent.requests[0])
    expect({ ...withoutSeedsAndDates(agent.requests[1]), taskNames: ['a'] }).toMatchObject(fromRun)
  })

  it.each(discoverPythonTests('.'))('WSM-8 %s', { timeout: 300_000 }, async (_, file) => {
    const options = { cwd: join(PACKAGE, 'tests'), env: { PATH: process.env.PATH, PYTHONPATH } }
    const { stderr } = await promisify(execFile)('python3', ['-B', '-m', 'unittest', file], options)
    expect(stderr).toMatch(/Ran [1-9]\d* tests?.*\nOK\n$/s)
  })

  it('CMP-9 fails if the campaign corrects a result that it has already returned', async () => {
    const { at, agent } = await createResearcherFixture()
    const output = Buffer.from(encodeProgramOutput('right')).toString('base64')
    agent.later = [
      { type: 'accepted', index: 0, trap: null, digest: '0'.repeat(64), output, corrected: true },
    ]
    const code = `try: list(askee.map("p.wasm", ["1", "2"], data="."))
except askee.AskeeError as error: print(error.code, error)`
    expect(await python(at('.'), code)).toEqual([expect.stringMatching(/^askee\/overturned .* item 0,/)])
  })

  it('CMP-2 repeats a submission whose response is lost, without a second campaign', async () => {
    const { at, agent } = await createResearcherFixture()
    agent.loseNextResponse()
    const code = 'print(next(askee.map("p.wasm", ["1"], data=".", resume=False)).text)'
    expect([await python(at('.'), code), agent.requests.length]).toEqual([['1'], 1])
    await python(at('.'), code)
    expect(agent.requests).toHaveLength(2)
  })

  it('OPS-7 refuses an agent that is older than the package, and sends nothing', async () => {
    const { at, agent } = await createResearcherFixture()
    agent.version = '0.6.0'
    const code = `try: askee.map("p.wasm", ["1"], data=".")
except askee.AskeeError as error: print(error.code, error)`
    expect(await python(at('.'), code)).toEqual([expect.stringMatching(/^askee\/older-agent .*Update Askee/)])
    expect(agent.requests).toEqual([])
  })

  it.each([
    ['program', '"p.wasm"'],
    ['function', 'repr, batch_size=1, snapshot=False, compare="off"'],
  ])('CMP-2 submits a %s again only if its idempotency_key or its inputs are new', async (_, what) => {
    const { at, agent } = await createResearcherFixture()
    const counts: number[] = []
    for (const [key, input] of ['x1', 'x1', 'y1', 'x2']) {
      const code = `from askee._client import runtime as _runtime
class Stored(_runtime.Runtime):
    def store(self, *_):
        return {"module": "0" * 64, "shared": {"digest": "0" * 64, "bytes": 1}}
_runtime._runtimes[None] = Stored([], [], {}, frozenset(["builtins"]), {})
askee.map(${what}, inputs=["${input}"], data=".", idempotency_key="${key}")`
      await python(at('.'), code)
      counts.push(agent.requests.length)
    }
    expect(counts).toEqual([1, 1, 2, 3])
  })

  it('OPS-9 reports a suspended, a starting and a dead agent, as the command explains them', async () => {
    const { at, write } = await createResearcherFixture()
    const agent = spawn('cat')
    onTestFinished(() => void agent.kill('SIGKILL'))
    write('silent/empty', '')
    const silent = createServer().listen(at('silent/control.sock'))
    onTestFinished(() => void silent.close())
    const pid = agent.pid as number
    const record = {
      pid,
      identity: inspectProcess(pid)?.identity,
      command: 'agent',
      programs: [],
      hasLog: false,
    }
    const report = async (folder: string, fields: Partial<AgentProcessRecord>) => {
      write(`${folder}/${AGENT_PROCESS_FILE}`, JSON.stringify({ ...record, phase: 'running', ...fields }))
      const code = `askee._agent._PROBE_AFTER = 0.1
try: askee.map("p.wasm", ["1"], data="${folder}")
except askee.AskeeError as error: print(error.code, error)`
      return (await python(at('.'), code)).join(' ')
    }
    expect(await report('none', { phase: 'starting' })).toMatch(/unreachable.*still starting/)
    expect(await report('none', { identity: 'another process' })).toMatch(/unreachable.*crashed/)
    agent.kill('SIGSTOP')
    expect(await report('silent', {})).toMatch(/no-answer.*kill -CONT/)
  })

  it('CMP-9 tells how to cancel a campaign that outlives the script', async () => {
    const { at, agent } = await createResearcherFixture()
    agent.isStalled = true
    const code = 'import sys; sys.stderr = sys.stdout; askee.map("p.wasm", ["1"], data=".")'
    const lines = ['none is connected', 'invite more', 'works alone', 'f=0', 'askee jobs cancel 0000']
    expect(await python(at('.'), code)).toEqual(lines.map((text) => expect.stringContaining(text)))
  })

  it('CMP-4 explains an exceeded limit or invalid argument, and suggests a value', async () => {
    const { at, agent } = await createResearcherFixture()
    agent.answer = () => ({ output: new Uint8Array(), trap: 'out-of-fuel' })
    const code = `
for options in [{"time": "9h"}, {"time": "soon"}, {"inputs": "abc"}, {"args": "-x"}, {"fuel": 1e6}, {"time": "--fuel 5"}]:
    try:
        next(askee.map("p.wasm", **{"inputs": ["1"], **options}, data=".")).text
    except askee.AskeeError as error:
        print(error)`
    const expected = [
      /only 8h. Use time='8h', or invite them again with --task-hours 9/,
      /expected 1s to 48h/,
      /inputs: expected a list/,
      /args: expected a list/,
      /fuel=1e7/,
      /^time=: expected .* received "--fuel 5"$/,
    ]
    expect(await python(at('.'), code)).toEqual(expected.map((pattern) => expect.stringMatching(pattern)))
    expect(agent.requests).toHaveLength(1)
  })
})
