import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type ControlClient, createControlClient } from '@askee/client'
import { AskeeError, systemTimers } from '@askee/core'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { monitorAgent } from '../src/agent/monitor.ts'
import type { AgentStatus } from '../src/agent/status.ts'

const ASKEE = fileURLToPath(new URL('../../cli/bin/askee.js', import.meta.url))
const OPTIONS = ['--network', 'local', '--no-mdns', '--listen', '/ip4/127.0.0.1/tcp/0']
const OTHER_ROUTES = {
  alarms: async () => [],
  practice: async () => null,
  expiringConsents: async () => [],
  rules: async () => ({}),
}

it('DSK-1 shows the agent as idle without the usual delay when a consent ends', async () => {
  const working = { state: 'working', reasons: [], running: [] }
  const waiting = { ...working, state: 'waiting', reasons: [{ code: 'work/none', source: 'work' }] }
  let state: object = working
  let consents = [
    { id: 'a', live: true },
    { id: 'b', live: true },
  ]
  const client = {
    ...OTHER_ROUTES,
    state: async () => state,
    consents: async () => consents,
    events: () => ({ [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => undefined) }) }),
  } as unknown as ControlClient
  const agent = monitorAgent(client, { command: ['false'], dataDirectory: tmpdir(), options: [] })
  await agent.poll()
  state = waiting
  await agent.poll()
  expect(agent.status()).toMatchObject({ state: { state: 'working' } })
  consents = [{ id: 'b', live: true }]
  await agent.poll()
  expect(agent.status()).toMatchObject({ state: { state: 'waiting' }, consents: [{ id: 'b' }] })
  agent.close()
})

it('DSK-1 keeps the newest state when an older response arrives late', async () => {
  const slow = Promise.withResolvers<never[]>()
  let state = 'working'
  let consents = async (): Promise<never[]> => []
  const client = {
    ...OTHER_ROUTES,
    state: async () => ({ state, reasons: [], running: [] }),
    consents: () => consents(),
    events: () => ({ [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => undefined) }) }),
  } as unknown as ControlClient
  const agent = monitorAgent(client, { command: ['false'], dataDirectory: tmpdir(), options: [] })
  await agent.poll()
  consents = () => slow.promise
  const older = agent.poll()
  consents = async () => []
  state = 'paused'
  await agent.poll()
  slow.resolve([])
  await older
  expect(agent.status()).toMatchObject({ state: { state: 'paused' } })
  agent.close()
})

it('DSK-1 ignores a late response from an agent that has exited', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-ended-'))
  const late = Promise.withResolvers<object>()
  const answers = [Promise.reject(new Error('nobody is there')), late.promise]
  const client = {
    ...OTHER_ROUTES,
    state: () => answers.shift() ?? Promise.reject(new Error('nobody is there')),
    consents: async () => [],
  } as unknown as ControlClient
  const agent = monitorAgent(client, { command: ['false'], dataDirectory: folder, options: [] })
  const poll = agent.poll()
  await expect.poll(() => agent.status().agent).toBe('gone')
  late.resolve({ state: 'working', reasons: [], running: [] })
  await expect(poll).rejects.toThrow('nobody is there')
  expect(agent.status().agent).toBe('gone')
  agent.close()
  rmSync(folder, { recursive: true })
})

it('OPS-7 shows why an outdated agent is refused', async () => {
  const client = {
    ...OTHER_ROUTES,
    state: () => Promise.reject(new AskeeError('client/older-agent', 'Update Askee')),
    consents: async () => [],
  } as unknown as ControlClient
  const agent = monitorAgent(client, { command: ['false'], dataDirectory: tmpdir(), options: [] })
  onTestFinished(() => agent.close())
  await expect
    .poll(() => agent.status())
    .toMatchObject({ agent: 'gone', why: expect.stringContaining('Update Askee'), willRestart: false })
})

it('DSK-1 notifies its listener when it reconnects to a restarted agent', async () => {
  const client = {
    ...OTHER_ROUTES,
    state: async () => ({ state: 'unused', reasons: [], running: [] }),
    consents: async () => [],
    // The stream ends, as it does when the agent restarts.
    events: () => [],
  } as unknown as ControlClient
  const agent = monitorAgent(client, { command: ['false'], dataDirectory: tmpdir(), options: [] })
  await new Promise<void>((resolve) => agent.onReconnect(resolve))
  expect(agent.status().agent).toBe('answers')
  agent.close()
})

it('DSK-4 restarts a crashing agent after each delay, and then gives up', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-crashing-'))
  const client = createControlClient(join(folder, 'control.sock'))
  const agent = monitorAgent(
    client,
    { command: ['false'], dataDirectory: folder, options: [] },
    { restartDelays: [1, 1] },
  )
  const restarts: boolean[] = []
  await new Promise<void>((resolve) =>
    agent.onChange((status) => {
      if (status.agent !== 'gone') return
      restarts.push(status.willRestart)
      if (!status.willRestart) resolve()
    }),
  )
  agent.close()
  rmSync(folder, { recursive: true })
  expect(restarts).toEqual([true, true, false])
})

it.each([
  ['restarts a crashed agent', true, { agent: 'gone', why: null, willRestart: true }],
  ['does not start a stopped agent', false, { agent: 'stopped' }],
])('DSK-4 %s after a crash of the app, on Windows too', async (_name, hasSocketFile, expected) => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-adopted-'))
  if (hasSocketFile) writeFileSync(join(folder, 'control.sock'), '')
  const client = createControlClient(join(folder, 'control.sock'))
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32')
  const agent = monitorAgent(
    client,
    { command: ['false'], dataDirectory: folder, options: [] },
    { shouldStart: false },
  )
  onTestFinished(() => {
    platform.mockRestore()
    agent.close()
    rmSync(folder, { recursive: true })
  })
  await expect.poll(() => agent.status().agent).not.toBe('starting')
  expect(agent.status()).toMatchObject(expected)
})

describe('the agent process', () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-follow-'))
  const pid = join(folder, 'pid')
  const client = createControlClient(join(folder, 'control.sock'))
  afterAll(async () => {
    await client.stop().catch(() => undefined)
    rmSync(folder, { recursive: true, force: true, maxRetries: 10, retryDelay: 200 })
  })

  it('DSK-1 is reported as gone only when it crashes, not when it is asked to stop', async () => {
    const recordPid = join(folder, 'record-pid.cjs')
    writeFileSync(recordPid, `require('node:fs').writeFileSync(${JSON.stringify(pid)}, String(process.pid))`)
    const seen: AgentStatus[] = []
    const agent = monitorAgent(client, {
      command: [process.execPath, '--require', recordPid, ASKEE],
      dataDirectory: folder,
      options: OPTIONS,
    })
    const next = async (wanted: AgentStatus['agent']): Promise<void> => {
      await expect.poll(() => seen.at(-1)?.agent, { timeout: 60_000 }).toBe(wanted)
    }
    agent.onChange((status) => seen.push(status))
    await next('answers')
    // A reopened app, of which this agent is not a child.
    const reopened = monitorAgent(client, { command: ['false'], dataDirectory: folder, options: [] })
    const shows = (wanted: AgentStatus['agent']) =>
      expect.poll(() => reopened.status().agent, { timeout: 60_000 }).toBe(wanted)
    await shows('answers')
    process.kill(Number(readFileSync(pid, 'utf8')), 'SIGKILL')
    await next('gone')
    await shows('gone')
    agent.start()
    await next('answers')
    await shows('answers')
    // The window's stop button does the same.
    await client.stop()
    await next('stopped')
    await shows('stopped')
    reopened.close()
    agent.close()
    // Windows has no signals to report.
    const why = process.platform === 'win32' ? expect.any(String) : 'SIGKILL'
    expect(seen.filter(({ agent }) => agent === 'gone')).toMatchObject([{ why }])
  })

  it('DSK-1 keeps running after `npm run app` exits, until the app stops it', async () => {
    const starter = `
      import { existsSync } from 'node:fs'
      import { startAgentProcess } from ${JSON.stringify(new URL('../src/agent/process.ts', import.meta.url).href)}
      startAgentProcess(${JSON.stringify({ command: [process.execPath, ASKEE], dataDirectory: folder, options: OPTIONS })}, (why) => {
        throw new Error(String(why))
      })
      while (!existsSync(${JSON.stringify(join(folder, 'control.sock'))})) await new Promise((resolve) => setTimeout(resolve, 100))`
    execFileSync(process.execPath, ['--input-type=module', '--eval', starter], {
      env: { ...process.env, npm_lifecycle_event: 'app' },
    })
    // An agent that exits with its parent checks for it every second.
    await systemTimers.sleep(2000)
    expect(await client.state()).toHaveProperty('state')
    const agent = monitorAgent(client, { command: ['false'], dataDirectory: folder, options: [] })
    await expect.poll(() => agent.status().agent).toBe('answers')
    await agent.stop()
    await expect.poll(() => agent.status().agent).toBe('stopped')
    agent.close()
  })
})
