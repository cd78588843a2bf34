import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { createControlClient } from '@askee/client'
import { loadModule } from '@askee/workloads'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { ASKEE_BIN_PATH, askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { waitForCondition } from '../../fixtures/mesh.ts'

const COMPOSE = new URL('../../../installers/fleet/compose.yaml', import.meta.url)
const MACHINES = 5

/** The service's port. It is below the ephemeral range, so that no other socket takes it first. */
const PORT = 20_000 + (process.pid % 10_000)

/**
 * Runs the compose file's commands as plain processes, with directories as volumes. test/platform/cluster runs it in containers.
 */
describe('the services of installers/fleet/compose.yaml', () => {
  const { services } = parse(readFileSync(COMPOSE, 'utf8'), { merge: true }) as {
    services: Record<string, { command: string[] }>
  }
  const directory = mkdtempSync(join(tmpdir(), 'askee-fleet-'))
  const path = (name: string): string => join(directory, name)
  const running: ChildProcess[] = []
  const passphrase = ['--device-key', 'passphrase', '--device-passphrase-file', path('passphrase')]

  const start = async (service: string, volume: string, more: readonly string[]): Promise<string> => {
    const command = services[service]!.command.filter((word) => !word.startsWith('--listen=')).map((word) =>
      word.replace('/data', path(volume)).replace('/run/secrets', directory),
    )
    const child = spawn(process.execPath, [ASKEE_BIN_PATH, ...command, ...more, '--json'], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    running.push(child)
    for await (const line of createInterface({ input: child.stdout! })) return line
    throw new Error(`${service} ended`)
  }
  const agent = async (service: string, volume: string) => {
    const alone = [
      '--network',
      'local',
      '--no-mdns',
      '--log-level',
      'error',
      '--listen',
      '/ip4/127.0.0.1/tcp/0',
    ]
    const { node, addresses, socket } = JSON.parse(await start(service, volume, alone)) as {
      node: string
      addresses: string[]
      socket: string
    }
    return {
      node,
      address: addresses.find((one) => one.startsWith('/ip4/127.0.0.1/'))!,
      client: createControlClient(socket),
    }
  }
  const operator = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runAskeeInReusedProcess(['fleet', ...args])
    expect(code, stderr).toBe(0)
    return stdout
  }

  beforeAll(async () => {
    writeFileSync(path('passphrase'), 'correct horse battery staple\n', { mode: 0o600 })
    await operator(
      'init',
      path('service'),
      '--name',
      'University',
      '--at',
      `127.0.0.1:${PORT}`,
      ...passphrase,
    )
    writeFileSync(path('code'), await operator('code', path('service'), '--machines', String(MACHINES)))
    await start('service', 'service', ['--listen', `127.0.0.1:${PORT}`])
  })
  afterAll(() => {
    for (const child of running) child.kill('SIGKILL')
    rmSync(directory, { recursive: true, force: true })
  })

  it('OPS-1 exit when their port is in use, so that a supervisor can restart them', async () => {
    const at = ['--listen', `127.0.0.1:${PORT}`]
    const { code, stderr } = await askee(['fleet', 'serve', path('service'), ...at, ...passphrase])
    expect(stderr).toContain('fleet/cannot-listen')
    expect(code).toBe(1)
  })

  it('OPS-1 KEY-3 form a five-node fleet that computes only while its policy allows the requester', async () => {
    const relay = await agent('relay', 'relay')
    const researcher = await agent('relay', 'researcher')
    const machines = await Promise.all(
      Array.from({ length: MACHINES }, (_, number) => agent('machine', `machine-${number}`)),
    )
    const { link } = await researcher.client.createInvitation({
      purpose: 'counting primes',
      kinds: ['scientific-compute'],
    })
    const rules = 'metered: work\naway: full\n'
    writeFileSync(path('rules'), rules)
    const policy = (...args: string[]) => operator('policy', path('service'), ...args, ...passphrase)
    await policy('--invitation', link, '--peer', relay.address, '--rules', path('rules'))
    await Promise.all(machines.map(({ client }) => client.syncFleet()))

    const module = await researcher.client.putBlock(await loadModule('primes'))
    const range = Buffer.alloc(16)
    range.writeBigUInt64LE(100n, 8)
    const { id } = await researcher.client.submit({
      purpose: 'counting primes',
      kind: 'scientific-compute',
      module,
      inputs: await Promise.all([1, 2, 3].map(async () => researcher.client.putBlock(range))),
      resources: { fuel: '1000000000', memoryBytes: 4_194_304, outputBytes: 64, wallTimeMs: 60_000 },
      f: 1,
      deadlineMs: 120_000,
      minReputation: 0,
    })
    const { tasks } = await researcher.client.wait(id)
    expect(tasks.map(({ state }) => state)).toEqual(['accepted', 'accepted', 'accepted'])
    const listed = JSON.parse(await operator('machines', path('service'), '--json'))
    expect(listed.map(({ node }: { node: string }) => node).sort()).toEqual(
      machines.map(({ node }) => node).sort(),
    )
    expect((await machines[0]!.client.rules()).text).toContain('metered: work')
    // The enrollment code has been used up.
    const stranger = await relay.client
      .joinFleet(readFileSync(path('code'), 'utf8').trim())
      .catch((error) => error)
    expect(stranger).toMatchObject({ code: 'fleet/code' })

    await policy('--nobody')
    await operator('remove', path('service'), machines[1]!.node)
    for (const { client } of machines) await client.syncFleet()
    await waitForCondition('no consent is left', async () => {
      const all = await Promise.all(machines.map(({ client }) => client.consents()))
      return all.flat().every(({ live }) => !live)
    })
    expect((await machines[0]!.client.fleet()).fleet).toMatchObject({ policy: { number: 2 }, problems: [] })
    expect(await machines[1]!.client.fleet()).toEqual({ fleet: null })
  })
})
