import { type ChildProcess, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { afterEach, describe, expect, it } from 'vitest'
import { SimulatedInternetAgents } from '../../fixtures/internet/agents.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import {
  grantTestConsent,
  type RunningAgent,
  TEST_CONSENT_PURPOSE,
  waitForCondition,
} from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'

/** How long traffic is sent. An agent samples network use every ten seconds and needs two consecutive samples. */
const SAMPLING_PERIOD_MS = 40_000
const INPUT_BYTES = 4 * 1024 * 1024
/** Sending rate of the unrelated program, in Mbit/s. */
const MEGABITS = 8

const skipReason = SimulatedInternet.skipReason()
const internets: SimulatedInternetAgents[] = []
const programs: ChildProcess[] = []
afterEach(async () => {
  for (const program of programs.splice(0)) program.kill('SIGKILL')
  for (const internet of internets.splice(0)) await internet.remove()
})

/** Source code of an unrelated program that sends data at a fixed rate to every client. */
const SENDER = `require('net').createServer((s) => {
  s.on('error', () => {})
  setInterval(() => s.write(Buffer.alloc(${(MEGABITS * 1e6) / 80})), 100)
}).listen(9000, () => console.log('ready'))`
const RECEIVER = `require('net').connect(9000, '20.0.0.1').resume()`

function run(on: readonly string[], code: string): ChildProcess {
  const [program = '', ...before] = on
  const child = spawn(program, [...before, process.execPath, '-e', code], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  programs.push(child)
  return child
}

/**
 * Sends inputs to the volunteer for `SAMPLING_PERIOD_MS`.
 * @returns two rates in Mbit/s: the traffic that the volunteer attributed to other programs, and the traffic of the inputs
 */
async function send(requester: RunningAgent, volunteer: RunningAgent, module: string) {
  const { client } = requester
  const seen: (number | null)[] = []
  const end = Date.now() + SAMPLING_PERIOD_MS
  let sent = 0
  while (Date.now() < end) {
    const { id } = await client.submit({
      purpose: TEST_CONSENT_PURPOSE,
      kind: 'scientific-compute',
      module,
      inputs: [await client.putBlock(randomBytes(INPUT_BYTES))],
      resources: { fuel: '1000000', memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: 10_000 },
      f: 0,
      deadlineMs: 600_000,
      minReputation: 0,
    })
    await waitForCondition('a result', async () => (await client.campaign(id)).tasks[0]?.state === 'accepted')
    sent += INPUT_BYTES
    seen.push((await volunteer.client.signals()).network)
  }
  process.stderr.write(
    `${((sent * 8) / SAMPLING_PERIOD_MS / 1000).toFixed(1)} Mbit/s of our own: others ${seen}\n`,
  )
  return { seen, megabits: (sent * 8) / SAMPLING_PERIOD_MS / 1000 }
}

function randomBytes(count: number): Uint8Array {
  const bytes = new Uint8Array(count)
  for (let at = 0; at < count; at += 65_536) crypto.getRandomValues(bytes.subarray(at, at + 65_536))
  return bytes
}

describe.skipIf(skipReason !== undefined)(
  `the rule for the network${skipReason ? ` (${skipReason})` : ''}`,
  () => {
    it('GOV-1 the network rule counts other programs’ traffic but not Askee’s own, over TCP or WebRTC', async () => {
      const modules = await compileModules(['size'])
      const module = readFileSync(modules.path('size'))
      modules.remove()
      const at = new SimulatedInternetAgents({}, { ASKEE_UNATTENDED: undefined })
      internets.push(at)
      const relay = await at.relay()
      const [requester, volunteer] = await Promise.all([at.home('home1', relay), at.home('home2', relay)])
      await Promise.all([grantTestConsent(volunteer, requester), grantTestConsent(volunteer, relay)])
      const rules = {
        text: 'here: full\naway: full\nprocessor: off\nmemory: off\nnetwork: 1 Mbit/s for 5 min',
      }
      for (const agent of [volunteer, requester, relay]) await agent.client.setRules(rules)
      await at.connectedDirectly()

      for (const [way, asks] of [
        ['WebRTC', requester],
        ['TCP', relay],
      ] as const) {
        const { seen, megabits } = await send(asks, volunteer, await asks.client.putBlock(module))
        expect(megabits).toBeGreaterThan(5)
        expect(seen.at(-1), way).not.toBeNull()
        expect(Math.max(...seen.map(Number)), way).toBeLessThan(1)
      }
      const codes = async () => (await volunteer.client.state()).reasons.map(({ code }) => code)
      expect(await codes()).not.toContain('rules/network-busy')

      const sender = run(at.net.on('public1'), SENDER)
      await new Promise((resolve) => sender.stdout?.once('data', resolve))
      run(at.net.on('home2'), RECEIVER)
      await waitForCondition('the rule', async () => (await codes()).includes('rules/network-busy'))
      // The first sample covered only the end of its ten seconds.
      const others = async () => (await volunteer.client.signals()).network ?? 0
      await waitForCondition('all that it sends', async () => (await others()) > MEGABITS * 0.9)
      expect(await others()).toBeLessThan(MEGABITS * 1.1)
    })
  },
)
