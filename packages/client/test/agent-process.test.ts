import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  chownSync,
  closeSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  AGENT_PROCESS_FILE,
  createControlClient,
  findAgentProcess,
  inspectProcess,
  openAgentLog,
  rotateAgentLog,
} from '../src/index.ts'
import { createWatchdog } from '../src/watchdog.ts'

const SERVER = `require('node:http').createServer((_, response) => response.end('{"key":"k"}')).listen(process.argv[1], console.log.bind(0, 1))`

function createFolder(): string {
  const data = mkdtempSync(join(tmpdir(), 'askee-process-'))
  onTestFinished(() => rmSync(data, { recursive: true }))
  return data
}

function record(data: string, pid: number, more: object = {}): void {
  const { identity } = inspectProcess(pid) ?? {}
  const base = { pid, identity, phase: 'running', command: 'agent', programs: [], hasLog: true }
  writeFileSync(join(data, AGENT_PROCESS_FILE), JSON.stringify({ ...base, ...more }))
}

describe.skipIf(process.platform === 'win32')('a client', () => {
  it.each([
    ['starting', { phase: 'starting' }, /is still starting.*askee stop/],
    ['stopping', { phase: 'stopping', command: 'serve' }, /is stopping.*askee serve/],
    ['on another socket', { control: '/a/b' }, /--control \/a\/b/],
    ['dead, although its process id is in use', { identity: 'other' }, /crashed.*agent\.log.*askee start/s],
    ['ended by a move', { identity: 'other', directory: '/no/such' }, /moved from \/no\/such/],
  ])('OPS-9 reports an agent that is %s', async (_, more, message) => {
    const data = createFolder()
    record(data, process.pid, more)
    await expect(createControlClient(join(data, 'control.sock')).status()).rejects.toMatchObject({
      code: 'client/unreachable',
      message: expect.stringMatching(message),
    })
  })

  it('OPS-9 gives up on a suspended agent only if it has never answered, and reports a moved installation', async () => {
    const data = createFolder()
    const socket = join(data, 'control.sock')
    const agent = spawn(process.execPath, ['-e', SERVER, socket])
    onTestFinished(() => void agent.kill('SIGKILL'))
    await once(agent.stdout, 'data')
    record(data, agent.pid ?? 0, { programs: ['/no/such/askee'] })
    const notices: string[] = []
    const working = createControlClient(socket, undefined, (text) => notices.push(text))
    await working.recoveryKey()
    agent.kill('SIGSTOP')
    const waiting = working.recoveryKey()
    await expect(createControlClient(socket).status()).rejects.toMatchObject({
      code: 'client/no-answer',
      message: expect.stringContaining(`kill -CONT ${agent.pid}`),
    })
    await expect.poll(() => notices.length).toBe(2)
    agent.kill('SIGCONT')
    expect(await waiting).toBe('k')
    expect(notices).toEqual(
      [/installation was moved/, /is suspended/, /again/].map((pattern) => expect.stringMatching(pattern)),
    )
  })
})

it.each([
  ['waits for a slow answer without a deadline', true, 'late', 0],
  ['reports an agent that hangs, and gives up', false, 'client/no-answer', 1],
])('OPS-9 the watchdog %s', async (_, isAlive, outcome, notices) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const onNotice = vi.fn()
  const probe = (onEnd: (isAnswered: boolean) => void) => {
    if (isAlive) setTimeout(onEnd, 1, true)
    return () => undefined
  }
  const watch = createWatchdog({ probe, findProcess: () => undefined, onNotice })
  const result = watch(new Promise((resolve) => isAlive && setTimeout(resolve, 600_000, 'late'))).catch(
    ({ code }) => code,
  )
  await vi.advanceTimersByTimeAsync(600_000)
  expect([await result, onNotice.mock.calls.length, vi.getTimerCount()]).toEqual([outcome, notices, 0])
})

it('OPS-9 the log keeps earlier runs, within a bounded size', () => {
  const data = createFolder()
  const read = (name: string): string => readFileSync(join(data, name), 'utf8')
  appendFileSync(join(data, 'agent.log'), 'last words\n')
  const log = openAgentLog(data)
  onTestFinished(() => closeSync(log.descriptor))
  writeSync(log.descriptor, 'first\n')
  expect([read('agent.log'), log.readTail()]).toEqual([expect.stringContaining('last words'), ['first']])
  writeSync(log.descriptor, `${'x'.repeat(5e6)}newest\n`)
  rotateAgentLog(data)
  writeSync(log.descriptor, 'next\n')
  expect([read('agent.log.1').slice(-7), read('agent.log')]).toEqual(['newest\n', 'next\n'])
  expect(readdirSync(data).reduce((sum, name) => sum + statSync(join(data, name)).size, 0)).toBeLessThan(3e6)
})

describe.skipIf(process.geteuid?.() !== 0)('root, in the folder of a user (needs root)', () => {
  const NOBODY = 65_534

  it('OPS-9 may signal only that user’s processes on the word of that user’s record', () => {
    const data = createFolder()
    const own = spawn('sleep', ['600'], { uid: NOBODY })
    onTestFinished(() => void own.kill())
    const isVerified = (pid: number): boolean | undefined => {
      record(data, pid)
      chownSync(join(data, AGENT_PROCESS_FILE), NOBODY, NOBODY)
      return findAgentProcess(data)?.isVerified
    }
    expect([isVerified(own.pid ?? 0), isVerified(process.pid)]).toEqual([true, false])
  })

  it('OPS-9 neither copies nor empties a file to which the log is a link', () => {
    const [data, secret] = [createFolder(), join(createFolder(), 'secret')]
    chownSync(data, NOBODY, NOBODY)
    writeFileSync(secret, Buffer.alloc(2e6))
    symlinkSync(secret, join(data, 'agent.log'))
    rotateAgentLog(data)
    expect([statSync(secret).size, readdirSync(data)]).toEqual([2e6, ['agent.log']])
  })
})
