import { randomFillSync } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it, type TestContext } from 'vitest'
import type { SimulatedInternetAgents } from '../../fixtures/internet/agents.ts'
import {
  askeeOn,
  createIPv4Internet,
  expectPath,
  inviteVolunteer,
  pathBetween,
} from '../../fixtures/internet/homes.ts'
import { type NatType, SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { findKubo, startKubo } from '../../fixtures/internet/kubo.ts'
import { type RunningAgent, TEST_CONSENT_PURPOSE } from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'

const MB = 1_000_000
/** A little more than the two minutes after which Kubo ends a circuit. */
const PAST_CIRCUIT_LIMIT_MS = 130_000
/** The agent on the second public host serves STUN. No home knows it as a peer. */
const STUN = ['--stun', '20.0.0.2:4001']

async function setUp(
  test: TestContext,
  routers: NatType,
): Promise<{
  at: SimulatedInternetAgents
  kubo: Awaited<ReturnType<typeof startKubo>>
  other: RunningAgent
}> {
  const command = findKubo() ?? test.skip('Kubo is not installed')
  const at = createIPv4Internet(test, { hosts: 2, routers })
  return { at, kubo: await startKubo(test, at, command), other: await at.relay('public2') }
}

/** Submits a task whose input and output each have that many incompressible bytes, and returns the wait for its result. */
async function submit({ client }: RunningAgent, bytes: number): Promise<() => Promise<void>> {
  const modules = await compileModules(['noise'])
  const module = await client.putBlock(readFileSync(modules.path('noise')))
  modules.remove()
  const input = randomFillSync(new Int32Array(bytes / 4)).fill(bytes, 0, 1)
  const started = performance.now()
  const { id } = await client.submit({
    ...{
      purpose: TEST_CONSENT_PURPOSE,
      kind: 'scientific-compute',
      module,
      f: 0,
      deadlineMs: 900_000,
      minReputation: 0,
    },
    inputs: [await client.putBlock(new Uint8Array(input.buffer))],
    resources: { fuel: '10000000000', memoryBytes: 65_536, outputBytes: bytes, wallTimeMs: 120_000 },
  })
  return async () => {
    const task = async () => (await client.overview(id)).tasks[0]
    await expect.poll(task, { timeout: 300_000, interval: 250 }).toMatchObject({ state: 'accepted' })
    const output = await buffer(await client.output(id, (await task())?.result?.output as never))
    expect(output.byteLength).toBe(bytes)
    process.stderr.write(`${bytes} bytes each way: ${((performance.now() - started) / 1000).toFixed(1)} s\n`)
  }
}

describe.skipIf(SimulatedInternet.skipReason())('two IPv4 homes that Kubo introduces', () => {
  it('NET-9 finish a job of 20 MB directly, also after the circuit has ended', async (test) => {
    const { at, kubo } = await setUp(test, 'port-preserving')
    let consented = 0
    const homes = await inviteVolunteer(
      at,
      ['--bootstrap', kubo.address, ...STUN],
      async ({ researcher, volunteer }) => {
        await expect.poll(() => pathBetween(volunteer, researcher)).toBe('signaling no-stun')
        expect(await pathBetween(researcher, volunteer)).toBe('signaling connecting')
        // The roster lists a volunteer once it offers to work for a job.
        await submit(researcher, 1000)
        consented = performance.now()
      },
    )
    await expect
      .poll(() => askeeOn(at, 'home1', 'volunteers', '--json'), { timeout: 20_000 })
      .toContain(homes.volunteer.node)
    process.stderr.write(
      `from consent to the roster: ${((performance.now() - consented) / 1000).toFixed(1)} s\n`,
    )
    await expectPath(homes, 'direct hole-punched')
    const circuitEnded = sleep(PAST_CIRCUIT_LIMIT_MS)
    await (await submit(homes.researcher, 20 * MB))()
    await circuitEnded
    await (await submit(homes.researcher, 2 * MB))()
    await homes.volunteer.stop()
    await at.start('home2', [])
    await (await submit(homes.researcher, 2 * MB))()
    process.stderr.write(`Kubo received ${kubo.receivedBytes()} bytes\n`)
    expect(kubo.receivedBytes()).toBeLessThan(MB / 2)
  })

  it('NET-9 are advised to use an Askee relay behind hard routers, which then works', async (test) => {
    const { at, kubo, other } = await setUp(test, 'symmetric')
    const options = ['--bootstrap', kubo.address, ...STUN]
    const homes = await inviteVolunteer(at, options)
    const finished = await submit(homes.researcher, 2 * MB)
    await expectPath(homes, 'signaling routers')
    // The message must stay while Kubo ends the circuit and another is opened.
    const { researcher, volunteer } = homes
    for (const end = performance.now() + PAST_CIRCUIT_LIMIT_MS; performance.now() < end; await sleep(1000)) {
      expect(await pathBetween(researcher, volunteer), 'at the researcher').toBe('signaling routers')
      expect(await pathBetween(volunteer, researcher), 'at the volunteer').toBe('signaling routers')
    }
    for (const host of ['home1', 'home2'])
      expect(await askeeOn(at, host, 'status')).toMatch(/use\s+an\s+Askee\s+relay/)
    process.stderr.write(`Kubo received ${kubo.receivedBytes()} bytes\n`)
    expect(kubo.receivedBytes()).toBeLessThan(MB / 2)
    await homes.researcher.stop()
    await at.start('home1', [...options, '--bootstrap', `/ip4/20.0.0.2/tcp/4001/p2p/${other.node}`])
    await finished()
    await expectPath(homes, 'relayed routers')
  })

  it('NET-9 are advised to name a STUN server if they have none', async (test) => {
    const { at, kubo } = await setUp(test, 'port-preserving')
    await expectPath(await inviteVolunteer(at, ['--bootstrap', kubo.address]), 'signaling no-stun')
    expect(await askeeOn(at, 'home1', 'status')).toContain('--stun')
  })
})
