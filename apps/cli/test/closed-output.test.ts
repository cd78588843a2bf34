import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, mkdirSync, mkdtempSync, openSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { afterAll, describe, expect, it } from 'vitest'
import { ASKEE_BIN_PATH, waitForCommandExit } from '../../../test/fixtures/askee.ts'
import { writeFileArgument } from '../src/commands/files.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-closed-output-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

type Sink = 'open' | 'closed' | 'full'

function start(args: readonly string[], stdout: Sink, stderr: Sink = 'open'): ChildProcess {
  const full = openSync('/dev/full', 'w')
  const sinks = [stdout, stderr].map((sink) => (sink === 'full' ? full : 'pipe'))
  const child = spawn(process.execPath, [ASKEE_BIN_PATH, ...args], { stdio: ['ignore', ...sinks] })
  closeSync(full)
  if (stdout === 'closed') child.stdout?.destroy()
  if (stderr === 'closed') child.stderr?.destroy()
  return child
}

describe.skipIf(!existsSync('/dev/full'))('output that cannot be written', () => {
  const DISK_FULL = /^askee: cannot write to standard output: the disk is full[^\n]*\n$/

  // Commander writes help through process.stdout; commands write through terminal/output.ts.
  it('CLI-1 a closed pipe ends a command silently with exit code 0', async () => {
    expect(await waitForCommandExit(start(['--help'], 'closed'))).toMatchObject({ code: 0, stderr: '' })
  })

  it('CLI-1 a full disk causes a one-line error and exit code 1', async () => {
    const { code, stderr } = await waitForCommandExit(start(['--help'], 'full'))
    expect([code, stderr]).toEqual([1, expect.stringMatching(DISK_FULL)])
  })

  it('CLI-1 a failed command keeps its exit code even if it cannot print the error', async () => {
    const { code } = await waitForCommandExit(start(['status', '--json', '--data', folder], 'full', 'full'))
    expect(code).toBe(3)
  })

  it('CLI-1 a command that would print forever stops when its reader is gone', async () => {
    const telemetry = join(folder, 'telemetry')
    mkdirSync(telemetry)
    const args = ['monitor', 'watch', telemetry, '--json', '--state', join(folder, 'state.json')]
    expect(await waitForCommandExit(start(args, 'closed'))).toMatchObject({ code: 0, stderr: '' })
  })

  it('CLI-1 a full disk is reported with the path of the output file', async () => {
    await expect(writeFileArgument('/dev/full', 'x')).rejects.toThrow('/dev/full: the disk is full')
  })

  it.each([
    ['full', 'closed'],
    ['closed', 'full'],
  ] as const)(
    'CLI-1 an agent keeps running when its standard output is %s and its log is %s',
    async (stdout, stderr) => {
      const data = join(folder, stdout)
      const network = ['--network', 'local', '--no-mdns', '--listen', '/ip4/127.0.0.1/tcp/0']
      const agent = start(['agent', '--data', data, '--executor', 'portable', ...network], stdout, stderr)
      const exited = once(agent, 'exit')
      try {
        const client = createControlClient(join(data, 'control.sock'))
        await expect.poll(() => client.status(), { timeout: 60_000 }).toHaveProperty('node')
        await client.stop()
        expect(await exited).toEqual([0, null])
      } finally {
        agent.kill()
      }
    },
  )
})
