import { execFileSync } from 'node:child_process'
import { describe, expect, it, onTestFinished } from 'vitest'
import { SimulatedInternetAgents } from '../../fixtures/internet/agents.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import { type RunningAgent, waitForCondition } from '../../fixtures/mesh.ts'

const LIMIT_SECONDS = 120
const skipReason = SimulatedInternet.skipReason()

function createCampus() {
  const agents = new SimulatedInternetAgents({ hosts: 3, homes: 0 })
  onTestFinished(() => agents.remove())
  const shell = (host: string, script: string): void => {
    const [program = '', ...args] = agents.net.on(host)
    execFileSync(program, [...args, 'sh', '-ec', script])
  }
  return { agents, shell }
}

function waitForAddress({ client }: RunningAgent, pattern: RegExp): Promise<unknown> {
  const isListed = async () => (await client.status()).addresses.some((address) => pattern.test(address))
  return waitForCondition(`an address like ${pattern}`, isListed, LIMIT_SECONDS)
}

async function invite(researcher: RunningAgent) {
  await waitForAddress(researcher, /p2p-circuit/)
  return researcher.client.createInvitation({ purpose: 'primes', kinds: ['scientific-compute'] })
}

async function accept({ client }: RunningAgent, link: string): Promise<void> {
  const { id } = await client.join(link)
  await client.agree(id, (await client.review(id, {})).textDigest)
}

describe.skipIf(skipReason !== undefined)(`a campus${skipReason ? ` (${skipReason})` : ''}`, () => {
  it('NET-4 invitations lead through the relay to a public address behind a firewall, also after the relay restarts', async () => {
    const { agents, shell } = createCampus()
    shell(
      'public2',
      "nft 'table ip border { chain in { type filter hook input priority 0; ip saddr 20.0.0.3 drop; }; }'; ip -6 addr flush dev eth0",
    )
    const [relay, volunteer] = await Promise.all([agents.relay(), agents.start('public3', [])])
    const researcher = await agents.home('public2', relay)
    await waitForAddress(researcher, /^.ip4.20.0.0.2/)
    await relay.stop()
    await agents.relay()
    const [open, withdrawn] = [await invite(researcher), await invite(researcher)]
    await accept(volunteer, open.code)
    await researcher.client.withdrawInvitation(withdrawn.id)
    await expect(accept(volunteer, withdrawn.link)).rejects.toThrow('withdrawn')
  })

  it('NET-4 two subnets meet over a relay with a private address, also after the volunteer restarts', async () => {
    const { agents, shell } = createCampus()
    for (const n of [1, 2, 3])
      shell(`public${n}`, `ip addr flush dev eth0; ip addr add 10.${n}.0.1/24 dev eth0`)
    shell('public1', 'ip route add 10.0.0.0/8 dev eth0')
    for (const n of [2, 3]) shell(`public${n}`, 'ip route add 10.1.0.0/24 dev eth0')
    const [relay, volunteer] = await Promise.all([agents.relay(), agents.start('public3', [])])
    const researcher = await agents.home('public2', relay, '/ip4/10.1.0.1')
    const invitation = await invite(researcher)
    expect(invitation).toMatchObject({ reach: 'network', route: 'relay' })
    await accept(volunteer, invitation.code)
    await volunteer.stop()
    const { client } = await agents.start('public3', [])
    await expect.poll(async () => (await client.status()).peers).toContain(researcher.node)
  })
})
