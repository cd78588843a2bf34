import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { ASKEE } from '../../fixtures/internet/agents.ts'
import {
  createIPv4Internet,
  expectPath,
  inviteVolunteer,
  pathBetween,
} from '../../fixtures/internet/homes.ts'
import { SimulatedInternet } from '../../fixtures/internet/internet.ts'
import type { RunningAgent } from '../../fixtures/mesh.ts'

const DIRECT = 'direct hole-punched'
const DOMAIN = 'project.example.org'
/** About as many dials as a volunteer makes in three hours, and more than its limit of WebRTC connections. */
const FAILED_DIALS = 200

function addressOf(relay: RunningAgent): string {
  return relay.addresses.find((address) => address.startsWith('/ip4/20.')) as string
}

describe.skipIf(SimulatedInternet.skipReason())('a direct connection', () => {
  it("NET-9 results with a server behind a cloud's address translation", async (test) => {
    const folder = mkdtempSync(join(tmpdir(), 'askee-cloud-'))
    test.onTestFinished(() => rmSync(folder, { recursive: true }))
    const [cert, key, hosts] = [join(folder, 'cert'), join(folder, 'key'), join(folder, 'hosts')]
    const request = `req -x509 -newkey rsa:2048 -nodes -days 60 -subj /CN=${DOMAIN} -addext subjectAltName=DNS:${DOMAIN}`
    execFileSync('openssl', [...request.split(' '), '-keyout', key, '-out', cert], { stdio: 'pipe' })
    writeFileSync(hosts, `20.0.0.103 ${DOMAIN}\n`)
    const hostsFiles = { home1: hosts, home2: hosts, home3: hosts }
    const at = createIPv4Internet(test, { homes: 3, hostsFiles }, { NODE_EXTRA_CA_CERTS: cert })
    at.net.forwardAll(3)
    const server = await at.launch('home3', [
      ASKEE,
      'serve',
      '--domain',
      DOMAIN,
      '--tls-cert',
      cert,
      '--tls-key',
      key,
    ])
    // Agents up to 0.4 find the STUN server only by this address.
    expect(addressOf(server)).toBe(`/ip4/20.0.0.103/tcp/4001/p2p/${server.node}`)
    await expectPath(
      await inviteVolunteer(at, ['--bootstrap', `/dns4/${DOMAIN}/tcp/443/tls/ws/p2p/${server.node}`]),
      DIRECT,
    )
  })

  it('NET-9 returns with a researcher who was off during many dials', async (test) => {
    const at = createIPv4Internet(test)
    const relay = await at.relay()
    const homes = await inviteVolunteer(at, ['--bootstrap', addressOf(relay)])
    await expectPath(homes, DIRECT)
    const { researcher, volunteer } = homes
    await researcher.stop()
    await expect.poll(() => pathBetween(volunteer, researcher)).toBeUndefined()
    const address = `${addressOf(relay)}/p2p-circuit/webrtc/p2p/${researcher.node}`
    for (let i = 0; i < FAILED_DIALS; i++)
      await expect(volunteer.client.dial(address)).rejects.toThrow('not connected to it')
    await at.home('home1', relay)
    await expectPath(homes, DIRECT)
  })

  it('NET-9 follows a first handshake that stalled, whose cause both sides report', async (test) => {
    const at = createIPv4Internet(test)
    const unblock = at.net.blockUdp('home1')
    const homes = await inviteVolunteer(at, ['--bootstrap', addressOf(await at.relay())])
    await expectPath(homes, 'relayed stun-unreachable')
    unblock()
    await expectPath(homes, DIRECT)
  })

  it('NET-9 results if one of two relays blocks UDP', async (test) => {
    const at = createIPv4Internet(test, { hosts: 2 })
    at.net.blockUdp('public1')
    const relays = await Promise.all([at.relay('public1'), at.relay('public2')])
    const homes = await inviteVolunteer(
      at,
      relays.flatMap((relay) => ['--bootstrap', addressOf(relay)]),
    )
    await expectPath(homes, DIRECT)
  })

  it("NET-9 results if only a relay of the researcher's answers STUN requests", async (test) => {
    const at = createIPv4Internet(test, { hosts: 2 })
    at.net.blockUdp('public1')
    // The volunteer can have neither a circuit nor a reservation on the second relay.
    at.net.refuseTcp('public2', 2)
    const relays = await Promise.all([at.relay('public1'), at.relay('public2')])
    const options = relays.flatMap((relay) => ['--bootstrap', addressOf(relay)])
    await expectPath(await inviteVolunteer(at, options, undefined, 'link'), DIRECT)
  })

  it('NET-9 joins two machines with public campus addresses that have no relay', async (test) => {
    const at = createIPv4Internet(test, { hosts: 2 })
    const start = (host: string): Promise<RunningAgent> => {
      at.net.allowMulticast(host)
      return at.launch(host, [ASKEE, 'agent'])
    }
    const [researcher, volunteer] = await Promise.all([start('public1'), start('public2')])
    expect(addressOf(researcher)).toContain('/ip4/20.0.0.1/')
    await expectPath({ researcher, volunteer }, 'direct public-address')
  })
})
