import { spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { locateNativeBinaries } from '@askee/sandbox'
import { lockDirectory } from '@askee/store'
import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { NO_NAMESPACES_COMMAND_PREFIX } from '../../escape/attempts/namespaces.ts'
import { ASKEE_BIN_PATH, askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { AgentMeshFixture } from '../../fixtures/mesh.ts'

interface Layer {
  name: string
  state: 'enforced' | 'missing'
  detail: string
}

/** The fields of `askee doctor --json` that these tests check. */
interface Diagnosis {
  node: { version: string; platform: string; arch: string }
  executor: { name: string; engine: string; tier: string; report: Layer[]; reason?: string } | null
  engines: { engine: string; version: string | null; tier: string | null; problem: string | null }[]
  problem: string | null
  missing: { name: string; detail: string; remedy: string }[]
  dataDirectory: { path: string; state: string }
  agent: { node: string; peers: number } | null
  hindrances: { code: string; text: string }[]
}

const mesh = new AgentMeshFixture()
const directory = mkdtempSync(join(tmpdir(), 'askee-doctor-'))
afterEach(() => mesh.stop())
afterAll(() => rmSync(directory, { recursive: true }))

const NOBODY = join(directory, 'nobody')
/** Simulates a machine without native binaries. */
const WITHOUT_NATIVE = { ASKEE_NATIVE_DIR: join(directory, 'nothing-here') }

async function diagnose(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<{ code: number | null; diagnosis: Diagnosis }> {
  const { code, stdout, stderr } = await runAskeeInReusedProcess(['doctor', '--json', ...args], environment)
  expect(stdout.trim().split('\n'), stderr).toHaveLength(1)
  return { code, diagnosis: JSON.parse(stdout) }
}

/** Asserts that the diagnosis offers a remedy for every missing containment layer, and for no other. */
function expectRemedies({ executor, missing }: Diagnosis): void {
  const absent = executor?.report.filter(({ state }) => state === 'missing') ?? []
  expect(missing.map(({ name }) => name)).toEqual(absent.map(({ name }) => name))
  for (const { remedy } of missing) expect(remedy).not.toBe('')
}

describe('askee doctor', () => {
  it('SBX-3 fails if the sandbox starts but runs no task', ({ skip }) => {
    if (process.platform === 'win32') skip('only for Linux and macOS')
    const node = join(directory, 'broken-node')
    const script = `#!/bin/sh\ncase "$*" in *--wasm-*) exit 9;; esac\nexec '${process.execPath}' "$@"\n`
    writeFileSync(node, script, { mode: 0o755 })
    const preload = `--import=data:text/javascript,process.execPath=${JSON.stringify(node)}`
    const { status, stdout } = spawnSync(
      process.execPath,
      [preload, ASKEE_BIN_PATH, 'doctor', '--json', '--data', NOBODY],
      { encoding: 'utf8', env: { ...process.env, ...WITHOUT_NATIVE } },
    )
    expect(JSON.parse(stdout)).toMatchObject({
      executor: null,
      problem: expect.stringContaining('exit code 9'),
    })
    expect(status).toBe(1)
  })

  it('SBX-3 without native binaries, reports the portable executor, the reason and the remedy', async () => {
    const { code, diagnosis } = await diagnose(['--data', NOBODY], WITHOUT_NATIVE)
    expect(code).toBe(0)
    const { version, platform, arch } = process
    expect(diagnosis).toMatchObject({
      node: { version, platform, arch },
      executor: { name: 'portable', engine: 'v8', tier: 'process' },
      engines: [
        { engine: 'wasmtime', tier: null, problem: expect.stringContaining('native containment') },
        { engine: 'v8', tier: 'process', problem: null },
      ],
      problem: null,
      dataDirectory: { path: NOBODY, state: expect.stringContaining('does not exist yet') },
      agent: null,
    })
    expect(diagnosis.executor?.reason).toContain('native containment is missing')
    expectRemedies(diagnosis)
    const remedies = new Map(diagnosis.missing.map(({ name, remedy }) => [name, remedy]))
    expect(remedies.get('kernel isolation')).toContain('build')
  })

  it('CLI-1 prints the same diagnosis in human-readable form', async () => {
    const { code, stdout } = await askee(['doctor', '--layers', '--data', NOBODY], WITHOUT_NATIVE)
    expect(code).toBe(0)
    for (const line of [
      /^Tasks run in a plain process, without a launcher, so only the JavaScript engine keeps tasks from/,
      /^executor {4}portable: v8 \d/m,
      /^tier {8}process$/m,
      /^idleness {4}\w/m,
      /^engines {5}no wasmtime: ASKEE_NATIVE_DIR is/m,
      /^ {12}v8 \d.*, process: askee agent --data \S+ --executor v8$/m,
      /^why {9}native containment is missing/m,
      /^agent {7}not running$/m,
      /^fortran {5}(askee fc is ready|to use askee fc, install flang 19 .*)$/m,
      /^✗ .*kernel isolation/m,
      /^✓ .*a process of its own for every task/m,
      /^- kernel isolation: build the native containment/m,
    ]) {
      expect(stdout).toMatch(line)
    }
  })

  it('SBX-3 fails and says why if native containment is required but unavailable', async () => {
    const args = ['--data', NOBODY, '--executor', 'native']
    const { code, diagnosis } = await diagnose(args, WITHOUT_NATIVE)
    expect(code).toBe(1)
    expect(diagnosis).toMatchObject({ executor: null, missing: [] })
    expect(diagnosis.problem).toContain(WITHOUT_NATIVE.ASKEE_NATIVE_DIR)
    const doctor = await runAskeeInReusedProcess(['doctor', ...args], WITHOUT_NATIVE)
    expect(doctor.code).toBe(1)
    expect(doctor.stdout).toMatch(/^executor {4}none: .*native containment/m)
  })

  it.skipIf('missing' in locateNativeBinaries())(
    'SBX-3 with native binaries, lists every containment layer and a remedy for each missing one',
    async () => {
      const { code, diagnosis } = await diagnose(['--data', NOBODY, '--executor', 'native'])
      expect(code).toBe(0)
      expect(diagnosis.executor).toMatchObject({ name: 'native', engine: 'wasmtime' })
      expect(diagnosis.engines).toMatchObject([
        { engine: 'wasmtime', tier: diagnosis.executor?.tier, problem: null },
        { engine: 'v8', problem: null },
      ])
      expect(diagnosis.executor?.report.length).toBeGreaterThan(process.platform === 'darwin' ? 9 : 10)
      expect(diagnosis.executor?.report).toContainEqual(
        expect.objectContaining({
          name: process.platform === 'linux' ? 'no-new-privileges' : 'parent-death',
          state: 'enforced',
        }),
      )
      expectRemedies(diagnosis)
    },
  )

  const [unshare = '', ...forbidding] = NO_NAMESPACES_COMMAND_PREFIX
  it.skipIf('missing' in locateNativeBinaries() || spawnSync(unshare, [...forbidding, 'true']).status !== 0)(
    'SBX-3 explains how to enable user namespaces if the system forbids them',
    () => {
      const doctor = [process.execPath, ASKEE_BIN_PATH, 'doctor', '--data', NOBODY]
      const { stdout } = spawnSync(unshare, [...forbidding, ...doctor], { encoding: 'utf8' })
      expect(stdout).toMatch(
        /^Tasks run in a sandbox .* launcher for Linux starts: the kernel keeps tasks from/,
      )
      expect(stdout).toMatch(/^layers {6}\d+ of \d+ enforced/m)
      expect(stdout).not.toContain('✓')
      expect(stdout).toMatch(/^executor {4}native/m)
      expect(stdout).toMatch(/^- user-namespace, .*\n +echo user.max_user_namespaces=/m)
      expect(stdout).not.toContain('Rust')
    },
  )

  it('CLI-1 reports the executor of the running agent, not the one that a new agent would choose', async () => {
    const agent = await mesh.host('node', [], { executor: 'portable' })
    const data = join(mesh.directory, 'node')
    const { code, diagnosis } = await diagnose(['--data', data])
    expect(code).toBe(0)
    expect(diagnosis).toMatchObject({
      executor: { name: 'portable', reason: 'portable was asked for' },
      dataDirectory: { path: data, state: 'writable' },
      agent: { node: agent.node, peers: 0 },
    })
    expectRemedies(diagnosis)
  })

  it.skipIf(process.platform === 'win32')(
    'CLI-1 warns about a data directory that is missing or accessible to other users',
    async () => {
      const open = join(directory, 'open')
      mkdirSync(open)
      chmodSync(open, 0o755)
      const file = join(directory, 'file')
      writeFileSync(file, '')
      for (const [path, state] of [
        [open, 'other users can enter it'],
        [file, 'not a directory'],
      ] as const) {
        const { diagnosis } = await diagnose(['--data', path], WITHOUT_NATIVE)
        expect(diagnosis.dataDirectory).toEqual({ path, state: expect.stringContaining(state) })
      }
    },
  )

  it('CLI-1 reports the problems that would stop an agent from starting, and only those', async () => {
    const held = join(directory, 'held')
    const release = lockDirectory(held)
    const file = join(directory, 'no-folder')
    writeFileSync(file, '')
    const codes = async (data: string) =>
      (await diagnose(['--data', data], WITHOUT_NATIVE)).diagnosis.hindrances.map(({ code }) => code)
    // A locked directory whose agent does not respond means that the agent hangs.
    expect(await codes(held)).toEqual(['store/in-use'])
    release()
    expect(await codes(held)).toEqual([])
    expect(await codes(join(file, 'data'))).toEqual(['file/not-a-folder'])
    expect(await codes(join(directory, 'x'.repeat(120)))).toEqual(['agent/socket-path'])
  })
})
