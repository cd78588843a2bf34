import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { askee, runAskeeInReusedProcess, runAskeeInTerminal, startAskee } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type InProcessAgent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
} from '../../fixtures/mesh.ts'
import { type CompiledTestModules, compileModules } from '../../fixtures/modules.ts'

const mesh = new AgentMeshFixture()
const directory = mkdtempSync(join(tmpdir(), 'askee-cli-'))
let modules: CompiledTestModules
let requester: InProcessAgent
let workers: InProcessAgent[]
/** The only agent here that runs as a separate process, so that tests can kill it. */
let killable: RunningAgent

beforeAll(async () => {
  modules = await compileModules(['echo', 'greedy'])
  requester = await mesh.host('requester')
  killable = await mesh.start('c', requester.addresses)
  workers = [await mesh.host('a', requester.addresses), await mesh.host('b', requester.addresses), killable]
})
afterAll(async () => {
  await mesh.stop()
  modules.remove()
  rmSync(directory, { recursive: true })
})

describe('the askee command', () => {
  it('CLI-1 reports the violation and its offset when it rejects a module', async () => {
    expect(await askee(['wasm', 'check', modules.path('echo')])).toMatchObject({ code: 0 })
    const out = join(directory, 'out.wasm')
    expect(await runAskeeInReusedProcess(['wasm', 'instrument', modules.path('echo'), out])).toMatchObject({
      code: 0,
    })
    expect(readFileSync(out).includes('askee_fuel')).toBe(true)

    const bad = modules.file('bad.wasm', new Uint8Array([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0, 9, 200]))
    const refused = await runAskeeInReusedProcess(['wasm', 'check', '--json', bad])
    expect(refused.code).toBe(1)
    expect(JSON.parse(refused.stdout).error.code).toBe('wasm/malformed')
    expect(refused.stderr).toMatch(/at byte \d+/)
    // A module without the task interface is rejected as a task, but can still be instrumented.
    const plain = modules.file('plain.wasm', new Uint8Array([0, 0x61, 0x73, 0x6d, 1, 0, 0, 0]))
    expect(await runAskeeInReusedProcess(['wasm', 'check', plain])).toMatchObject({ code: 1 })
    expect(await runAskeeInReusedProcess(['wasm', 'check', '--no-abi', plain])).toMatchObject({ code: 0 })
    expect(await runAskeeInReusedProcess(['wasm', 'instrument', '--no-abi', plain, out])).toMatchObject({
      code: 0,
    })
  })

  it('CLI-1 uses a distinct exit code for each kind of failure', async () => {
    expect((await askee(['nonsense'])).code).toBe(2)
    expect((await runAskeeInReusedProcess(['simulate', '--nodes', 'many'])).code).toBe(2)
    expect((await runAskeeInReusedProcess(['simulate', '--faulty', '9'])).code).toBe(2)
    expect(
      (await runAskeeInReusedProcess(['status', '--control', join(directory, 'nobody.sock')])).code,
    ).toBe(3)
    expect((await runAskeeInReusedProcess(['--help'])).code).toBe(0)
  })

  it('CON-3 grants a consent only when given the hash of its exact terms', async () => {
    const worker = workers[1] as InProcessAgent
    const args = (purpose: string): string[] => [
      'consent',
      'grant',
      '--data',
      join(mesh.directory, 'b'),
      '--requester',
      requester.node,
      '--purpose',
      purpose,
      '--kinds',
      'data-processing',
    ]
    const unasked = await runAskeeInReusedProcess(args('folding proteins'))
    expect(unasked.code).toBe(5)
    for (const expected of [
      requester.node,
      'folding proteins',
      'processing of data sets',
      '24 h',
      '256 MiB',
      'IP address',
    ]) {
      expect(unasked.stderr).toContain(expected)
    }
    expect(await worker.client.consents()).toEqual([])

    const hash = /Hash of these terms: ([0-9a-f]{64})/.exec(unasked.stderr)?.[1] as string
    expect((await runAskeeInReusedProcess([...args('folding umbrellas'), '--accept-terms', hash])).code).toBe(
      5,
    )
    expect(await worker.client.consents()).toEqual([])
    expect((await runAskeeInReusedProcess([...args('folding proteins'), '--accept-terms', hash])).code).toBe(
      0,
    )
    expect(await worker.client.consents()).toMatchObject([{ requester: requester.node, live: true }])
  })

  it('CLI-1 submits a campaign to a running agent and shows its verified results', async () => {
    await Promise.all(workers.map((worker) => grantTestConsent(worker, requester)))
    const control = join(mesh.directory, 'requester', 'control.sock')
    const input = modules.file('input', new TextEncoder().encode('hello'))
    const args = [
      'submit',
      modules.path('echo'),
      '--control',
      control,
      '--input',
      input,
      '--input',
      input,
      '--purpose',
      TEST_CONSENT_PURPOSE,
      '--wait',
    ]

    const json = await askee([...args, '--json', '--output-dir', join(directory, 'out')])
    expect(json.code, json.stderr).toBe(0)
    const view = JSON.parse(json.stdout)
    const echoed = { state: 'accepted', result: { output: Buffer.from('hello').toString('hex'), trap: null } }
    expect(view.tasks).toMatchObject([echoed, echoed])
    expect(readFileSync(join(directory, 'out', '1.out'), 'utf8')).toBe('hello')
    const table = await runAskeeInReusedProcess(args)
    expect(table.stdout).toMatch(/accepted +\d+ +3 .*hello/)
    expect(table.stderr).toMatch(/^campaign \w{64}: 2 tasks, f = 1$/m)
    if (process.platform === 'linux') {
      const brief = await runAskeeInTerminal(args)
      const [, id = ''] = /job (\w{12}): 2 tasks/.exec(brief) ?? []
      expect(brief).toMatch(/accepted +\W?hello/)
      expect(brief + (await runAskeeInTerminal(['status', '--control', control]))).not.toMatch(
        /campaign|fuel|trap|by engine|executor {2}|bound|confidence|f = /,
      )
      expect(await runAskeeInTerminal(['results', id, '--control', control, '--details'])).toContain(
        'votes by engine',
      )
    }

    const refused = await runAskeeInReusedProcess([
      'submit',
      modules.path('greedy'),
      '--control',
      control,
      '--purpose',
      TEST_CONSENT_PURPOSE,
      '--json',
    ])
    expect(refused.code).toBe(1)
    expect(JSON.parse(refused.stdout).error.code).toBe('wasm/memory-limit')

    const status = JSON.parse(
      (await runAskeeInReusedProcess(['status', '--control', control, '--json'])).stdout,
    )
    expect(status.node).toBe(requester.node)
    expect(['portable process', 'v8 contained', 'native contained']).toContain(
      `${status.executor.name} ${status.executor.tier}`,
    )
    const worker = JSON.parse(
      (await runAskeeInReusedProcess(['status', '--data', join(mesh.directory, 'a'), '--json'])).stdout,
    )
    expect(Object.keys(worker.worker.credit)).toEqual([requester.node])
    // The human-readable status shows the same: consents granted here and work requested from others.
    const volunteer = (await askee(['status', '--data', join(mesh.directory, 'a')])).stdout
    expect(volunteer).toMatch(/^consents {2}1 live, 0 over$/m)
    expect(volunteer).toMatch(new RegExp(`nothing runs for .*, "${TEST_CONSENT_PURPOSE}", until 2`))
    expect((await runAskeeInReusedProcess(['status', '--control', control])).stdout).toMatch(
      `\ncampaigns 0 running, ${process.platform === 'linux' ? 3 : 2} over\n`,
    )
    expect((await runAskeeInReusedProcess(['status', '--control', control, '--id'])).stdout.trim()).toBe(
      requester.node,
    )
  })
})

describe('the agent', () => {
  it('NET-1 starts with default options and no peers, and then stays idle', async () => {
    const child = startAskee(['agent', '--data', join(mesh.directory, 'default'), '--lifeline', '--json'])
    try {
      const ready = await new Promise<string>((resolve) =>
        child.stdout?.once('data', (data) => resolve(String(data))),
      )
      expect(JSON.parse(ready).node).toMatch(/^12D3KooW/)
      const cpu = async (): Promise<number> => {
        const fields = (await readFile(`/proc/${child.pid}/stat`, 'utf8')).split(') ')[1]?.split(' ') ?? []
        return Number(fields[11]) + Number(fields[12])
      }
      if (process.platform !== 'linux') return
      const inASecond = async (): Promise<number> => {
        const before = await cpu()
        await new Promise((resolve) => setTimeout(resolve, 1000))
        return (await cpu()) - before
      }
      // CPU ticks are 10 ms, so a spinning agent uses 100 a second. Poll, because start-up work may take a moment.
      await expect.poll(inASecond, { timeout: 60_000 }).toBeLessThan(10)
    } finally {
      child.kill('SIGKILL')
    }
  })
})

describe('the agent on disk', () => {
  // Windows has no file modes.
  it.skipIf(process.platform === 'win32')(
    'KEY-1 makes keys, socket and data inaccessible to other users',
    async () => {
      const data = join(mesh.directory, 'c')
      const mode = (name: string): number => statSync(join(data, name)).mode & 0o077
      const names = [
        '.',
        'keys',
        'keys/device.key',
        'keys/secrets',
        'control.sock',
        'blocks',
        'audit.db',
        'peers',
      ]
      expect(names.map(mode)).toEqual(names.map(() => 0))
    },
  )

  it('CLI-1 STO-2 refuses a data directory that is in use or corrupt, but accepts one whose previous agent was killed', async () => {
    const data = join(mesh.directory, 'c')
    const refusal = async (): Promise<string> => {
      const { code, stdout } = await askee([
        'agent',
        '--data',
        data,
        '--network',
        'local',
        '--no-mdns',
        '--json',
      ])
      expect(code).toBe(1)
      return JSON.parse(stdout).error.code
    }
    expect(await refusal()).toBe('store/in-use')
    await killable.kill()
    expect(existsSync(join(data, 'control.sock'))).toBe(true)
    const second = await mesh.host('c')
    expect(second.node).toBe(killable.node)
    await second.stop()
    for (const end of ['', '.copy']) writeFileSync(join(data, 'keys', `device.key${end}`), 'too short')
    expect(await refusal()).toBe('keys/device-key-file')
  })
})
