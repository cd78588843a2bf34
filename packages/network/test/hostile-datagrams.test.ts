import { createSocket, type Socket } from 'node:dgram'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { type EventEmitter, on, once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import ssdp from '@achingbrain/ssdp'
import { silentLogger, systemRandom } from '@askee/core'
import { chooseCaseCount, VirtualTime } from '@askee/core/testing'
import type { Startable } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import * as fc from 'fast-check'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { expectToSurvive, mutationsOf, watchForCrashes } from '../../core/test/hostile-input.ts'
import { multicastDiscovery } from '../src/mdns.ts'
import { createUpnpService, isOnLocalNetwork } from '../src/patches/ssdp.ts'
import { probeStunServer, startStunServer, stunBindingResponse } from '../src/reach/stun.ts'
import { describeInterfaces } from './interface-table.ts'
import { randomNodeId } from './nodes.ts'

vi.mock('node:os', async (original) => ({
  ...(await original<object>()),
  networkInterfaces: () => describeInterfaces({ lo: '127.0.0.1/8' }),
}))

const HOST = '127.0.0.1'
const MDNS_GROUP = '224.0.0.251'
const CASES = chooseCaseCount(500, 20_000)

async function bindSocket(): Promise<Socket> {
  const socket = createSocket('udp4')
  onTestFinished(() => void socket.close())
  await once(socket.bind(0, HOST), 'listening')
  return socket
}

/** Returns the UDP socket that `start` creates. */
async function captureSocket(start: () => Promise<unknown>): Promise<Socket> {
  const sockets: Socket[] = []
  const capture = (message: unknown): void => void sockets.push((message as { socket: Socket }).socket)
  subscribe('udp.socket', capture)
  await start().finally(() => unsubscribe('udp.socket', capture))
  expect(sockets).toHaveLength(1)
  return sockets[0] as Socket
}

describe('STUN', () => {
  const REQUEST = Buffer.from(`000100002112a442${'01'.repeat(12)}`, 'hex')

  async function startServer() {
    const clock = new VirtualTime()
    const server = await captureSocket(async () =>
      onTestFinished(await startStunServer([`/ip4/${HOST}/tcp/0`], { clock, logger: silentLogger })),
    )
    const client = await bindSocket()
    const send = (bytes: Uint8Array): void => client.send(bytes, server.address().port, HOST)
    const expectAnswer = async (): Promise<void> => {
      await clock.advance(1000)
      const request = Buffer.concat([REQUEST.subarray(0, 8), systemRandom.bytes(12)])
      send(request)
      const expected = stunBindingResponse(request, client.address())
      for await (const [answer] of on(client, 'message')) if (expected?.equals(answer)) return
    }
    return { server, send, expectAnswer }
  }

  it('NET-5 the server still answers after a request from source port 0', async () => {
    const { server, expectAnswer } = await startServer()
    // Sending from port 0 needs a raw socket, so the test delivers the datagram as Node does.
    server.emit('message', REQUEST, { address: HOST, family: 'IPv4', port: 0, size: REQUEST.length })
    await expectAnswer()
  })

  it('NET-5 the server still answers after any datagram', async () => {
    const { send, expectAnswer } = await startServer()
    await expectToSurvive(mutationsOf(REQUEST), CASES, async (bytes) => {
      send(bytes)
      await expectAnswer()
    })
  })

  it('NET-5 a probe still accepts its answer after any datagram', async () => {
    const server = await bindSocket()
    const parts = { timers: new VirtualTime(), random: systemRandom }
    const answers = mutationsOf(stunBindingResponse(REQUEST, server.address()) as Buffer)
    await expectToSurvive(answers, CASES, async (bytes) => {
      const probe = probeStunServer(`${HOST}:${server.address().port}`, parts)
      const [request, from] = await once(server, 'message')
      for (const answer of [bytes, stunBindingResponse(request, from) as Buffer])
        server.send(answer, from.port, HOST)
      expect(await probe).toBe(true)
    })
  })
})

/** Starts mDNS on loopback. Returns its query and its response, and the same response from another peer. */
async function startMulticast() {
  const [client, peerId, clock] = [await bindSocket(), randomNodeId(), new VirtualTime()]
  client.setMulticastInterface(HOST)
  const onMulticast = vi.fn()
  const reserved = createSocket('udp4')
  await once(reserved.bind(0, HOST), 'listening')
  const { port } = reserved.address()
  await once(reserved.close(), 'close')
  const address = multiaddr(`/ip4/${HOST}/tcp/4001/p2p/${peerId}`)
  const create = multicastDiscovery({ clock, onMulticast }, port)
  const discovery = create({
    peerId: peerIdFromString(peerId),
    addressManager: { getAddresses: () => [address] },
    transportManager: { getAddrs: () => [] },
  }) as unknown as Startable
  const socket = await captureSocket(async () => discovery.start())
  onTestFinished(() => discovery.stop())
  // The node receives its own query and response.
  const samples: Buffer[] = []
  for await (const [bytes] of on(socket, 'message')) if (samples.push(bytes) === 2) break
  const [query, response] = samples as [Buffer, Buffer]
  expect(String(response)).toContain(peerId)
  const foreign = Buffer.from(response.toString('latin1').replaceAll(peerId, randomNodeId()), 'latin1')
  /** Sends a datagram, and then waits for the response to a query. */
  const send = async (bytes: Uint8Array, host: string): Promise<void> => {
    await clock.advance(10_000)
    client.send(bytes, port, host)
    client.send(query, port, MDNS_GROUP)
    for await (const [answer, from] of on(socket, 'message'))
      if (from.port === port && response.equals(answer)) return
  }
  return { query, response, foreign, send, onMulticast }
}

it('NET-5 mDNS still answers after any datagram', async () => {
  const { query, response, foreign, send } = await startMulticast()
  await expectToSurvive(mutationsOf(query, response, foreign), CASES, (bytes) => send(bytes, MDNS_GROUP))
})

it('NET-5 mDNS ignores a unicast response, whose source address can be forged', async ({ skip }) => {
  if (process.platform !== 'linux') skip('only for Linux')
  const { foreign, send, onMulticast } = await startMulticast()
  await send(foreign, HOST)
  expect(onMulticast).not.toHaveBeenCalled()
  await send(foreign, MDNS_GROUP)
  expect(onMulticast).toHaveBeenCalledOnce()
})

describe("UPnP's search for a router", () => {
  const open = async (port: number) => {
    await createUpnpService()
    return ssdp({ cache: false, sockets: [{ type: 'udp4', bind: { address: HOST, port } }] })
  }
  const FIELDS = 'ST: router\r\nNT: router\r\nNTS: ssdp:alive\r\nUSN: one'
  const ANSWER = `HTTP/1.1 200 OK\r\nCACHE-CONTROL: max-age=60\r\n${FIELDS}`

  async function startSearch() {
    const router = createServer((_, response) => response.end('<root><name>router</name></root>'))
    await once(router.listen(0, HOST), 'listening')
    onTestFinished(() => void router.close().closeAllConnections())
    const location = `\r\nLOCATION: http://${HOST}:${(router.address() as AddressInfo).port}/`
    const search = await open(0)
    onTestFinished(() => search.stop())
    return {
      search,
      location,
      socket: search.sockets[0] as Socket,
      events: search as unknown as EventEmitter,
    }
  }

  it('NET-5 still finds one after any datagram', async () => {
    const { search, location, socket } = await startSearch()
    const client = await bindSocket()
    const lines = ['HTTP/1.1 200 OK', 'NOTIFY * HTTP/1.1', 'M-SEARCH * HTTP/1.1', 'OTHER * HTTP/1.1']
    const datagrams = mutationsOf(ANSWER, ...lines.map((line) => `${line}\r\n${FIELDS}`))
    // The location is not mutated, so that only the test's own server is contacted.
    const locations = fc.constantFrom(location, '', '\r\nLOCATION: 5')
    await expectToSurvive(fc.tuple(datagrams, locations), CASES / 5, async ([bytes, last]) => {
      const found = Promise.withResolvers<void>()
      const onFound = ({ uniqueServiceName }: { uniqueServiceName: string }) =>
        uniqueServiceName === 'one more' && found.resolve()
      search.on('service:discover', onFound)
      client.send([bytes, last], socket.address().port, HOST)
      client.send(`${ANSWER} more${location}`, socket.address().port, HOST)
      await found.promise
      search.off('service:discover', onFound)
    })
  })

  it('NET-5 ignores a sender or a location outside the local network', async () => {
    const { location, socket, events } = await startSearch()
    const accepted: string[] = []
    // Without the library's listener, no location is contacted.
    events.removeAllListeners('ssdp:search-response')
    events.on('ssdp:search-response', ({ USN }) => accepted.push(USN))
    const receive = (address: string, text: string) => socket.emit('message', Buffer.from(text), { address })
    receive('20.0.0.1', `${ANSWER} far sender${location}`)
    receive('10.2.0.1', `${ANSWER} private sender beyond a router${location}`)
    receive(HOST, `${ANSWER} far location\r\nLOCATION: http://20.0.0.1/`)
    receive(HOST, `${ANSWER} named location\r\nLOCATION: http://router.invalid/`)
    receive(HOST, `${ANSWER}${location}`)
    expect(accepted).toEqual(['one'])
  })

  it('NET-5 accepts a public address on the subnet of an adapter', () => {
    const hosts = ['2a10:b0::1', '2a10:b1::1', 'fe80::1%eth0', '192.168.0.1', '20.0.0.1', '20.0.1.1']
    const local = hosts.filter((host) => isOnLocalNetwork(host, ['2a10:b0::7/64', '20.0.0.7/24']))
    expect(local).toEqual(['2a10:b0::1', 'fe80::1%eth0', '192.168.0.1', '20.0.0.1'])
  })

  it('NET-1 fails without ending the process if its port is taken', async () => {
    const expectNoCrash = watchForCrashes()
    await expect(open((await bindSocket()).address().port)).rejects.toThrow(/EADDRINUSE|EACCES/)
    await expectNoCrash()
  })
})
