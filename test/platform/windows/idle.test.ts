import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import type { ControlClient } from '@askee/client'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import {
  AgentMeshFixture,
  grantTestConsent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'
import { connectToWindowsAgent, isReachable } from './control.ts'
import { WINDOWS_CHECKOUT } from './prepare.ts'
import {
  bootWine,
  NODE_FOLDER,
  runInWine,
  shutDownWine,
  startInWine,
  toWindowsPath,
  WINDOWS_NODE_EXECUTABLE,
  WINE_DRIVE_DIRECTORY,
} from './wine.ts'

const WORK = join(WINE_DRIVE_DIRECTORY, 'idle')
const PROGRAM = join(WORK, 'My Games', 'Rënder.exe')
const SPIN = `for (let i = 0; i < ${cpus().length}; i++) new worker_threads.Worker('for (;;);', { eval: true })`
/** Below the default, because on a loaded machine neither the task nor the busy program may get a fifth of the CPUs. */
const CPU_LIMIT = 5
/** Memory is off, because Wine reports that of the whole Linux machine. */
const RULES = `away after: 0 min\naway: 100 %\nmemory: off\nprocessor: ${CPU_LIMIT} % for 5 min\n`

describe('idle detection under Wine', () => {
  const mesh = new AgentMeshFixture()
  let client: ControlClient
  const state = async () => (await client.state()).state
  const reasons = async () => (await client.state()).reasons.map(({ code }) => code)

  /** Returns a function that ends the program. */
  function startOtherProgram(code: string): () => Promise<void> {
    const { child, exited } = startInWine([toWindowsPath(PROGRAM), '-e', code])
    const stop = async (): Promise<void> => {
      child.kill('SIGKILL')
      await exited
    }
    onTestFinished(stop)
    return stop
  }

  async function nextSignals(): ReturnType<ControlClient['signals']> {
    const { at } = await client.signals()
    await expect.poll(async () => (await client.signals()).at).not.toBe(at)
    return client.signals()
  }

  /** Setting rules ends the quiet time of the previous test. */
  async function workUnder(rules = ''): Promise<void> {
    await expect.poll(async () => (await client.signals()).processor ?? 100).toBeLessThan(CPU_LIMIT)
    await client.setRules({ text: RULES + rules })
    await expect.poll(state).toBe('working')
  }

  beforeAll(async () => {
    rmSync(WORK, { recursive: true, force: true })
    mkdirSync(join(WORK, 'My Games'), { recursive: true })
    cpSync(join(NODE_FOLDER, 'node.exe'), PROGRAM)
    await bootWine()
    const options = { cwd: WINDOWS_CHECKOUT }
    await runInWine([WINDOWS_NODE_EXECUTABLE, 'scripts/build.ts', '--quiet', '--no-window'], options)
    const requester = await mesh.start('requester')
    const data = join(WORK, 'data')
    const agent = `apps/cli/bin/askee.js agent --network local --no-mdns --bootstrap ${requester.addresses[0]} --data`
    const { output } = startInWine(
      [WINDOWS_NODE_EXECUTABLE, ...agent.split(' '), toWindowsPath(data)],
      options,
    )
    client = await connectToWindowsAgent(data)
    await waitForCondition('the agent', () => {
      expect(output().status, output().stderr).toBeNull()
      return isReachable(client)
    })
    await grantTestConsent({ client }, requester)
    const modules = await compileModules(['endless'])
    await requester.client.submit({
      purpose: TEST_CONSENT_PURPOSE,
      kind: 'scientific-compute',
      module: await requester.client.putBlock(readFileSync(modules.path('endless'))),
      inputs: [await requester.client.putBlock(Uint8Array.of(1))],
      resources: { fuel: '1000000000000000', memoryBytes: 2 ** 26, outputBytes: 4096, wallTimeMs: 1_800_000 },
      f: 0,
      deadlineMs: 3_000_000,
      minReputation: 0,
    })
    modules.remove()
  })
  afterAll(async () => {
    shutDownWine()
    await mesh.stop()
  })

  it('GOV-2 keeps working under its own load, and stops beside a busy program', async () => {
    await workUnder()
    await nextSignals()
    const { processor, memory } = await nextSignals()
    const own = (await client.status()).worker.processor?.used.toFixed()
    process.stdout.write(
      `alone: tasks ${own} %, other programs ${processor} % of the CPUs and ${memory} % of the memory\n`,
    )
    expect(await state()).toBe('working')
    expect(memory).toBeGreaterThan(0)

    const started = performance.now()
    const stop = startOtherProgram(SPIN)
    await expect.poll(reasons).toContain('rules/processor-busy')
    await expect.poll(state).toBe('waiting')
    const seconds = Math.round((performance.now() - started) / 1000)
    process.stdout.write(
      `beside a busy program: ${(await client.signals()).processor} %, stopped after ${seconds} s\n`,
    )
    await stop()
  })

  it.each(['rënder', toWindowsPath(join(WORK, 'my games'))])(
    'GOV-3 does not work beside %s',
    async (name) => {
      await nextSignals()
      await workUnder(`not beside: ${name}`)
      startOtherProgram('setInterval(() => {}, 1000)')
      await expect.poll(reasons).toContain('rules/program')
      await expect.poll(state).toBe('waiting')
    },
  )

  it('GOV-2 stops while another program sends', async () => {
    // Both ends of this link are in the tests' own network namespace.
    const ip = (command: string): void => void execFileSync('ip', command.split(' '))
    ip('link add near type veth peer name far')
    onTestFinished(() => ip('link delete near'))
    for (const command of [
      'link set near up',
      'link set far up',
      'address add 192.0.2.1/24 dev near',
      'neighbor add 192.0.2.2 lladdr 02:00:00:00:00:02 dev near',
    ])
      ip(command)
    await nextSignals()
    await workUnder()
    startOtherProgram(
      `const socket = dgram.createSocket('udp4'); setInterval(() => socket.send(Buffer.alloc(25000), 9, '192.0.2.2'), 100)`,
    )
    await expect.poll(reasons).toContain('rules/network-busy')
    process.stdout.write(`2 Mbit/s, sent and received: ${(await nextSignals()).network} Mbit/s\n`)
  })
})
