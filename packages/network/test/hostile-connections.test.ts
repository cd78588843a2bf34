import { once } from 'node:events'
import { connect } from 'node:net'
import { concat, type ProtocolName, type TopicName, utf8 } from '@askee/core'
import { chooseCaseCount, eventually, VirtualTime } from '@askee/core/testing'
import type { Libp2pMesh } from '@askee/network'
import type { Connection, MessageStream, MultiaddrConnection, Stream } from '@libp2p/interface'
import { multiaddr } from '@multiformats/multiaddr'
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import {
  endings,
  exchange,
  expectToSurvive,
  HTTP_SAMPLES,
  mutationsOf,
  WEBSOCKET_REQUEST,
  watchForCrashes,
} from '../../core/test/hostile-input.ts'
import { webSocketTransport } from '../src/patches/websocket.ts'
import { quietLogger } from '../src/quiet-logger.ts'
import { encodeFrameHead, encodeRequestHead, FRAME_KINDS } from '../src/requests/frames.ts'
import { type HostileNode, startHostileNode } from './hostile.ts'
import { addressOf, startLeaf, startNode } from './started-nodes.ts'

const HOST = '127.0.0.1'
const CASES = chooseCaseCount(200, 5000)
const ECHO: ProtocolName = '/askee/test/echo/1'
const TOPIC = 'askee/test/1' as TopicName
const HOP = '/libp2p/circuit/relay/0.2.0/hop'

const prefixed = (...parts: Uint8Array[]): Uint8Array => {
  const bytes = concat(...parts)
  const { length } = bytes
  return concat(length < 128 ? Uint8Array.of(length) : Uint8Array.of(length | 128, length >> 7), bytes)
}
/** Encodes a protobuf field: a small number, or bytes. */
const field = (id: number, ...value: [number] | Uint8Array[]): Uint8Array =>
  typeof value[0] === 'number'
    ? Uint8Array.of(id << 3, value[0])
    : concat(Uint8Array.of((id << 3) | 2), prefixed(...(value as Uint8Array[])))
const selecting = (protocol: string): Uint8Array =>
  concat(prefixed(utf8('/multistream/1.0.0\n')), prefixed(utf8(`${protocol}\n`)))

/** Starts a relay. `expectAnswer` also advances its clock, so that penalties and rate limits never hide an input. */
async function startVictim(listen = `/ip4/${HOST}/tcp/0`) {
  const clock = new VirtualTime(Date.now())
  const topics = new Map([
    [TOPIC, { maxBytes: 100, expectedRatePerSecond: 1, validate: () => 'accept' as const }],
  ])
  const victim = await startNode({ listen: [listen], relayServer: 'on', topics }, { clock })
  const limits = { maxRequestBytes: 99, maxResponseBytes: 99, ratePerSecond: 9, burst: 9, concurrency: 9 }
  victim.handle(ECHO, limits, async ({ body }) => body)
  const friend = await startLeaf()
  await friend.dial(addressOf(victim))
  const expectAnswer = async (): Promise<void> => {
    await clock.advance(600_000)
    expect(await friend.request(victim.self, ECHO, utf8('fine'))).toEqual(utf8('fine'))
  }
  return { victim, expectAnswer, port: Number(addressOf(victim).split('/')[4]) }
}

async function startAttacker(): Promise<HostileNode> {
  const attacker = await startHostileNode()
  onTestFinished(() => attacker.stop())
  return attacker
}

/** Retries, because an earlier input may still be closing the connection. */
const openStream = (attacker: HostileNode, victim: Libp2pMesh, protocol: string): Promise<Stream> =>
  vi.waitFor(() => attacker.dialProtocol(multiaddr(addressOf(victim)), protocol), { timeout: 60_000 })

const HANDSHAKE = concat(selecting('/noise'), Uint8Array.of(0, 32), new Uint8Array(32).fill(9))

it('NET-5 the TCP listener still answers after any bytes', async () => {
  const { port, expectAnswer } = await startVictim()
  const inputs = fc.tuple(mutationsOf(HANDSHAKE, concat(HANDSHAKE, HANDSHAKE), selecting('ls')), endings)
  await expectToSurvive(inputs, CASES, async ([bytes, ending]) => {
    await exchange(connect(port, HOST), bytes, ending)
    await expectAnswer()
  })
})

it('NET-5 the WebSocket listener still answers after any bytes', async () => {
  const { port, expectAnswer } = await startVictim(`/ip4/${HOST}/tcp/0/ws`)
  const upgraded = (opcode: number, payload: Uint8Array): Uint8Array =>
    concat(utf8(WEBSOCKET_REQUEST), Uint8Array.of(128 | opcode, 128 | payload.length, 0, 0, 0, 0), payload)
  const frames = [0, 1, 2, 8, 9].map((opcode) => upgraded(opcode, HANDSHAKE))
  const inputs = fc.tuple(fc.oneof(mutationsOf(...HTTP_SAMPLES), mutationsOf(...frames)), endings)
  await expectToSurvive(inputs, CASES, async ([bytes, ending]) => {
    await exchange(connect(port, HOST), bytes, ending)
    await expectAnswer()
  })
})

it('NET-5 the WebSocket listener survives a client that fails its handshake without reading', async () => {
  const expectNoCrash = watchForCrashes()
  const refused = Promise.withResolvers<{ closed: Promise<unknown> }>()
  const upgradeInbound = async (connection: MultiaddrConnection): Promise<void> => {
    while (connection.send(new Uint8Array(1024 * 1024)));
    refused.resolve({ closed: once(connection as never, 'close') })
    throw new Error('the handshake timed out')
  }
  const components = { logger: quietLogger(), events: new EventTarget() }
  const transport = webSocketTransport(undefined as never, undefined)(components as never)
  const listener = transport.createListener({ upgrader: { upgradeInbound } as never })
  await listener.listen(multiaddr(`/ip4/${HOST}/tcp/0/ws`))
  onTestFinished(() => listener.close())
  const client = connect(Number(`${listener.getAddrs()[0]}`.split('/')[4]), HOST).on('error', () => {})
  client.write(WEBSOCKET_REQUEST)
  const { closed } = await refused.promise
  client.resetAndDestroy()
  await closed
  await expectNoCrash()
})

it('NET-5 a node still answers after any frames of the multiplexer', async () => {
  const { victim, expectAnswer } = await startVictim()
  const attacker = await startAttacker()
  const frame = fc
    .tuple(fc.nat(3), fc.nat(15), fc.constantFrom(0, 1, 2, 4, 101, 103), mutationsOf(selecting(HOP)))
    .map(([type, flags, stream, data]) => {
      const header = Buffer.of(0, type, 0, flags, 0, 0, 0, stream, 0, 0, 0, 0)
      header.writeUInt32BE(data.length, 8)
      return type === 0 ? concat(header, data) : header
    })
  await expectToSurvive(fc.array(frame, { minLength: 1, maxLength: 4 }), CASES / 8, async (frames) => {
    await openStream(attacker, victim, '/ipfs/ping/1.0.0')
    const connection = attacker.getConnections()[0] as Connection
    const { maConn } = (connection as unknown as { muxer: { maConn: MessageStream } }).muxer
    maConn.send(concat(...frames))
    await expectAnswer()
    connection.abort(new Error('done'))
  })
})

it('NET-5 a node still answers after any message to any of its protocols', async () => {
  const { victim, expectAnswer } = await startVictim()
  const attacker = await startAttacker()
  const connection = await attacker.dial(multiaddr(addressOf(victim)))
  const id = attacker.peerId.toMultihash().bytes
  // No address has an IP part, so that no mutation makes the node dial another host.
  const address = multiaddr(`/p2p/${attacker.peerId}/p2p-circuit`).bytes
  const peer = concat(field(1, id), field(2, address))
  const topic = utf8(TOPIC)
  const request = concat(
    encodeFrameHead(FRAME_KINDS.request, 1, encodeRequestHead(ECHO, 999, 99), 2),
    utf8('hi'),
  )
  const signed = [field(1, id), field(2, id), field(3, new Uint8Array(8)), field(4, topic), field(5, id)]
  const control = [1, 2, 3, 4, 5].map((kind) => field(kind, field(1, topic), field(2, peer)))
  const samples: [RegExp, Uint8Array[]][] = [
    [/askee\/.*request/, [request, concat(request, request)]],
    [/ipfs\/id/, [prefixed(field(2, address), field(3, utf8(HOP)), field(4, address), field(8, peer))]],
    [
      /kad/,
      [0, 1, 2, 3, 4, 5].map((type) =>
        prefixed(field(1, type), field(2, id), field(3, peer), field(9, peer)),
      ),
    ],
    [/circuit/, [0, 1, 2].map((type) => prefixed(field(1, type), field(2, peer)))],
    [
      /sub/,
      [field(1, field(1, 1), field(2, topic)), field(2, ...signed), field(3, ...control)].map((rpc) =>
        prefixed(rpc),
      ),
    ],
    [/./, [new Uint8Array(32)]],
  ]
  const listProtocols = async () => (await attacker.peerStore.get(connection.remotePeer)).protocols
  await eventually(async () => (await listProtocols()).includes(HOP))
  const inputs = fc.constantFrom(...(await listProtocols())).chain((protocol) => {
    const valid = samples.find(([pattern]) => pattern.test(protocol))?.[1] ?? []
    return fc.tuple(fc.constant(protocol), mutationsOf(...valid), endings)
  })
  await expectToSurvive(inputs, 2 * CASES, async ([protocol, bytes, ending]) => {
    const stream = await openStream(attacker, victim, protocol)
    stream.send(bytes)
    if (ending === 'wait') await stream.close().catch(() => {})
    await expectAnswer()
    stream.abort(new Error('done'))
  })
})

it.for(['local', 'public'] as const)(
  'NET-5 a node on a %s network survives any addresses that its relay reports',
  async (network) => {
    const victim = await startLeaf({ network, relayClient: 'on', upnp: 'off', autonat: 'off' })
    const relay = await startAttacker()
    const own = `${relay.getMultiaddrs()[0]}`
    // Whatever can be dialled leads to the test's own relay.
    const parts =
      `/ip4/${HOST} /ip6/::ffff:${HOST} /ip6zone/x /dns4/localhost /tcp/${own.split('/')[4]} /ipcidr/8 /ws /tls /sni/a
      /p2p-circuit /webrtc /p2p/${relay.peerId} /p2p/${victim.self} /unix/%2F /http-path/%25 /memory/a`.split(
        /\s+/,
      )
    const address = fc
      .array(fc.constantFrom(...parts), { maxLength: 5 })
      .map((all) => multiaddr(all.join('')).bytes)
    let reserving = Promise.withResolvers<[Stream, Connection]>()
    await relay.handle(HOP, (stream, connection) => {
      if (connection.status === 'open') reserving.resolve([stream, connection])
    })
    const expiry = Uint8Array.of(8, 255, 255, 255, 255, 15)
    await expectToSurvive(fc.array(address, { maxLength: 4 }), CASES / 8, async (addresses) => {
      await eventually(() => victim.dial(own))
      const reservation = field(3, expiry, ...addresses.map((bytes) => field(2, bytes)))
      const [stream, connection] = await reserving.promise
      stream.send(prefixed(field(1, 2), reservation, field(5, 100)))
      await stream.close()
      const push = await connection.newStream('/ipfs/id/push/1.0.0')
      push.send(prefixed(...addresses.flatMap((bytes) => [field(2, bytes), field(4, bytes)])))
      await push.close()
      await relay.services.ping.ping(connection.remotePeer)
      victim.addresses()
      // The node may dial its relay again at once.
      reserving = Promise.withResolvers()
      const disconnected = Promise.withResolvers<void>()
      const unsubscribe = victim.onPeer(() => disconnected.resolve())
      for (const one of relay.getConnections()) one.abort(new Error('done'))
      await disconnected.promise.finally(unsubscribe)
    })
  },
)
