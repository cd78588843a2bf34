import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { ASKEE_BIN_PATH, waitForCommandExit } from '../../fixtures/askee.ts'
import { AgentMeshFixture } from '../../fixtures/mesh.ts'

const OPTIONS = '--listen /ip4/127.0.0.1/tcp/0 --network local --no-mdns --lifeline --json'.split(' ')
/** Runs before the command's first line. It waits for the debugger, and reports at exit whether that is still open. */
const EARLY_SIGNAL = `const inspector = require('node:inspector')
process.debugPort = 0
process.kill(process.pid, 'SIGUSR1')
while (inspector.url() === undefined);
process.on('exit', () => console.log(inspector.url() ?? 'closed'))`

const mesh = new AgentMeshFixture()
afterAll(() => mesh.stop())

function start([file = '', ...args]: readonly string[]): ChildProcess {
  const child = spawn(file, args)
  onTestFinished(() => void child.kill('SIGKILL'))
  return child
}

describe.skipIf(process.platform === 'win32')('SIGUSR1', () => {
  it.each([
    ['askee', [ASKEE_BIN_PATH]],
    ['node', [process.execPath, ASKEE_BIN_PATH]],
  ])('OPS-5 neither stops an agent nor opens its debugger, when %s started it', async (name, command) => {
    const child = start([...command, 'agent', '--data', join(mesh.directory, name), ...OPTIONS])
    const exited = waitForCommandExit(child)
    const [ready] = await once(child.stdout!, 'data')
    const client = createControlClient(JSON.parse(ready).socket)
    child.kill('SIGUSR1')
    await client.status()
    await client.stop()
    expect(await exited).toMatchObject({ code: 0, stderr: expect.not.stringMatching(/debugger|inspector/i) })
  })

  it('OPS-5 leaves no debugger open if it arrives while Node starts', async () => {
    const preload = join(mesh.directory, 'early-signal.cjs')
    writeFileSync(preload, EARLY_SIGNAL)
    const { stdout } = await waitForCommandExit(
      start([process.execPath, '--require', preload, ASKEE_BIN_PATH, '--version']),
    )
    expect(stdout).toMatch(/^closed$/m)
  })
})
