import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { lockDirectory } from '@askee/store'
import { afterAll, describe, expect, it } from 'vitest'

const folder = mkdtempSync(join(tmpdir(), 'askee-agent-stop-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const BIN = fileURLToPath(new URL('../bin/askee.js', import.meta.url))

/**
 * A module that makes Node report a later version. `askee` then starts the Node that npm installed, as a child
 * process.
 */
const NEWER_NODE =
  'data:text/javascript,Object.defineProperty(process,"versions",{value:{...process.versions,node:"27.0.0"}})'

/** A module that makes the shutdown take longer than the interval at which `askee` looks for its parent process. */
const SLOW_STOP =
  'data:text/javascript,process.once(`SIGTERM`,()=>Atomics.wait(new(Int32Array)(new(SharedArrayBuffer)(4)),0,0,1500))'

describe('askee agent', () => {
  // Windows cannot send a signal to another process.
  it.skipIf(process.platform === 'win32').each([
    ['SIGINT', 'this Node', []],
    ['SIGTERM', 'this Node', []],
    ['SIGHUP', 'this Node', []],
    ['SIGTERM', 'a newer Node that started the installed one', ['--import', NEWER_NODE]],
  ] as const)('STO-2 stops cleanly during start-up when %s is sent to %s', async (signal, which, options) => {
    const data = join(folder, `${signal} ${which.length}`)
    const more = ['--network', 'local', '--no-mdns', '--log-level', 'silent', '--json']
    const args = [...options, BIN, 'agent', '--data', data, ...more]
    const agent = spawn(process.execPath, args, { stdio: 'ignore' })
    const exited = once(agent, 'exit')
    await expect.poll(() => existsSync(join(data, 'lock')), { timeout: 60_000, interval: 5 }).toBe(true)
    agent.kill(signal)
    // Exit code 0, not death by the signal.
    expect(await exited).toEqual([0, null])
    for (const name of ['audit.db', 'consents.db', 'witness.db']) {
      expect([name, existsSync(join(data, `${name}-wal`))]).toEqual([name, false])
    }
    lockDirectory(data)()
  })

  it('STO-2 exits after a failed start even if handles are still open', async () => {
    const file = join(folder, 'no folder')
    writeFileSync(file, '')
    const open = ['--import', 'data:text/javascript,setInterval(()=>{},1000)']
    const { status, signal, stderr } = spawnSync(process.execPath, [...open, BIN, 'agent', '--data', file], {
      encoding: 'utf8',
      timeout: 60_000,
    })
    expect([status, signal, stderr]).toEqual([1, null, expect.stringContaining('a folder is needed')])
  })

  it.skipIf(process.platform === 'win32').each([
    ['SIGTERM', 'npm', 'npm', ['run', '--silent', 'askee', '--']],
    ['SIGTERM', 'npx', 'npx', ['askee']],
    ['SIGKILL', 'a newer Node', process.execPath, ['--import', NEWER_NODE, BIN]],
  ] as const)(
    'STO-2 stops cleanly when %s ends its parent process, which is %s',
    async (signal, _which, command, start) => {
      // A longer name leaves no room for the socket's on a Mac.
      const data = mkdtempSync(join(folder, 'child '))
      const more = ['--network', 'local', '--no-mdns', '--log-level', 'silent', '--json']
      const listen = ['--listen', '/ip4/127.0.0.1/tcp/0']
      const args = [...start, 'agent', '--data', data, ...listen, ...more]
      const env = { ...process.env, NODE_OPTIONS: `--import=${SLOW_STOP}` }
      const starter = spawn(command, args, { stdio: ['ignore', 'pipe', 'ignore'], cwd: ROOT, env })
      await once(starter.stdout, 'data')
      expect(() => lockDirectory(data)).toThrow(/in use/)
      starter.kill(signal)
      // The pipe closes when the last process that holds it exits.
      await once(starter, 'close')
      lockDirectory(data)()
      expect(existsSync(join(data, 'audit.db-wal'))).toBe(false)
    },
  )
})
