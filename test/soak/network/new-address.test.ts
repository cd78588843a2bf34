import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { raiseNestedSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import { ASKEE, measureTaskRoundTrip, SimulatedInternetAgents } from '../../fixtures/internet/agents.ts'
import { acceptInvitation } from '../../fixtures/internet/deployment.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { type RunningAgent, waitForCondition } from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'

const LIMIT_SECONDS = 180
const HOSTS = ['project', 'volunteer'] as const
type Host = (typeof HOSTS)[number]

describe.skipIf(SimulatedInternet.skipReason())('a project and its volunteer in two routed subnets', () => {
  it.for([
    ['private', 10],
    ['public', 30],
  ] as const)('NET-4 find each other after each change of a %s address or a port', async ([, range]) => {
    const campus = new SimulatedInternetAgents({ hosts: 0, homes: 1 })
    onTestFinished(() => campus.remove())
    onTestFinished(raiseNestedSandboxPriority())
    campus.net.addSubnets(1, HOSTS, range)
    const modules = await compileModules(['echo'])
    const echo = readFileSync(modules.path('echo'))
    modules.remove()
    const agents = {} as Record<Host, RunningAgent>
    const ports = { project: 4001, volunteer: 4001 }
    let lastByte = 10

    async function start(host: Host): Promise<void> {
      const listen = ['--listen', `/ip4/0.0.0.0/tcp/${ports[host]}`]
      agents[host] = await campus.launch(host, [ASKEE, 'agent', ...listen])
    }
    async function restartBoth(change: () => unknown): Promise<void> {
      await Promise.all(HOSTS.map((host) => agents[host].stop()))
      // In a large network, the peer store may have evicted the partner, and AutoNAT may have asked other peers.
      for (const host of HOSTS) rmSync(join(campus.dataOf(host), 'peers', 'mesh.sealed'))
      change()
      await Promise.all(HOSTS.map(start))
    }
    const move = (host: Host): void => campus.net.renumber(host, ++lastByte)
    const runTask = () => measureTaskRoundTrip(agents.project, echo, 'primes', LIMIT_SECONDS)

    await Promise.all(HOSTS.map(start))
    const { client } = agents.project
    const { code } = await client.createInvitation({ purpose: 'primes', kinds: ['scientific-compute'] })
    await acceptInvitation(agents.volunteer, code)
    const hasApplied = async () => (await client.volunteers()).volunteers.length > 0
    await waitForCondition('the application', hasApplied, LIMIT_SECONDS)

    // The first change comes before the volunteer has ever worked.
    for (const host of HOSTS) {
      const changes = {
        'moves while both are off': () => restartBoth(() => move(host)),
        'moves while both run': () => move(host),
        'changes its port': () => restartBoth(() => ports[host]++),
      }
      for (const [name, change] of Object.entries(changes)) {
        await change()
        await expect(runTask(), `the ${host} ${name}`).resolves.toBeGreaterThan(0)
      }
    }
  })
})
