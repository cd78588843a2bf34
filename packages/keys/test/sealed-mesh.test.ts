import { AskeeError, type RequestHandler, utf8 } from '@askee/core'
import { eventually } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import {
  captureErrorCodes,
  createRequestInterceptor,
  createSessionTestNetwork,
  createTrafficRecorder,
  MINUTE,
  registerEchoHandler,
  sendText,
} from './support/session-network.ts'
import {
  type SessionNode,
  TEST_PROTOCOL,
  TEST_PROTOCOL_LIMITS,
  useTemporaryKeyFolder,
} from './support/session-node.ts'

useTemporaryKeyFolder()

describe('a sealed mesh', () => {
  it('MSG-1 encrypts requests, responses and errors end to end', async () => {
    const { node } = createSessionTestNetwork()
    const seen: string[] = []
    const [alice, bob] = [await node({ wrap: createTrafficRecorder(seen) }), await node()]
    const received = registerEchoHandler(bob)
    expect(await sendText(alice, bob, 'swordfish')).toBe('swordfish heard')
    expect(await captureErrorCodes(sendText(alice, bob, 'no test/reason'))).toEqual({
      code: 'mesh/refused',
      peerCode: 'test/reason',
    })
    expect(await captureErrorCodes(sendText(alice, bob, 'throw'))).toEqual({
      code: 'mesh/refused',
      peerCode: 'internal',
    })
    expect(received).toEqual(['swordfish', 'no test/reason', 'throw'])
    expect(seen.length).toBeGreaterThan(6)
    for (const text of seen) expect(text).not.toMatch(/swordfish|reason|heard|secret|throw/)
    expect([alice.sessions.size, bob.sessions.size]).toEqual([1, 1])
  })

  it('MSG-1 needs only one key fetch and one handshake for concurrent first requests', async () => {
    const { node } = createSessionTestNetwork()
    const [alice, bob] = [await node(), await node()]
    registerEchoHandler(bob)
    const texts = Array.from({ length: 300 }, (_, i) => `message ${i}`)
    const answers = await Promise.all(texts.map((text) => sendText(alice, bob, text)))
    expect(answers).toEqual(texts.map((text) => `${text} heard`))
    expect([alice.sessions.size, bob.sessions.size]).toEqual([1, 1])
    const plain: RequestHandler = async ({ body }) => body
    bob.sealed.handle('/askee/test/plain/1', TEST_PROTOCOL_LIMITS, plain)
    expect(await alice.sealed.request(bob.id, '/askee/test/plain/1', utf8('x'))).toEqual(utf8('x'))
  })

  it('MSG-1 sends no request if no session can be opened', async () => {
    const { node, network } = createSessionTestNetwork()
    const seen: string[] = []
    const [alice, bob] = [await node({ wrap: createTrafficRecorder(seen) }), await node()]
    const received = registerEchoHandler(bob)
    await bob.ring.revokeIdentity('compromised')
    await alice.exchange.fetch(bob.id)
    expect(await captureErrorCodes(sendText(alice, bob, 'swordfish'))).toEqual({
      code: 'mesh/unreachable',
      peerCode: 'keys/identity-revoked',
    })
    const carol = await node()
    carol.sealed.handle('/askee/test/plain/1', TEST_PROTOCOL_LIMITS, async ({ body }) => body)
    network.partition([alice.id], [carol.id])
    expect((await captureErrorCodes(sendText(alice, carol, 'swordfish'))).code).toBe('mesh/unreachable')
    network.heal()
    const mute = network.node('12D3KooWmute' as SessionNode['id'], { topics: new Map() })
    await mute.start()
    const unsupported = await captureErrorCodes(
      alice.sealed.request(mute.self, TEST_PROTOCOL, utf8('swordfish')),
    )
    expect(unsupported.code).toBe('mesh/unsupported-protocol')
    expect(received).toEqual([])
    for (const text of seen) expect(text).not.toMatch(/swordfish/)
  })

  it("MSG-1 enforces a protocol's size limits", async () => {
    const { node } = createSessionTestNetwork()
    const [alice, bob] = [await node(), await node()]
    bob.sealed.handle(
      TEST_PROTOCOL,
      TEST_PROTOCOL_LIMITS,
      async ({ body }) => new Uint8Array(2 * body.byteLength),
    )
    const largest = TEST_PROTOCOL_LIMITS.maxRequestBytes
    const ask = (size: number, maxResponseBytes = 10 * largest): Promise<unknown> =>
      alice.sealed.request(bob.id, TEST_PROTOCOL, new Uint8Array(size), { maxResponseBytes })
    expect((await captureErrorCodes(ask(largest / 2))).code).toBe('answered')
    expect((await captureErrorCodes(ask(largest / 2 + 1))).code).toBe('mesh/too-large')
    expect((await captureErrorCodes(ask(largest + 1))).code).toBe('mesh/too-large')
    expect((await captureErrorCodes(ask(100, 199))).code).toBe('mesh/too-large')
    expect((await captureErrorCodes(ask(100, 200))).code).toBe('answered')
  })

  it("MSG-1 applies a request's timeout to both the handshake and the response", async () => {
    const { node, time, network } = createSessionTestNetwork()
    const [alice, bob] = [await node(), await node()]
    const mute = network.node('12D3KooWmute' as SessionNode['id'], { topics: new Map() })
    await mute.start()
    mute.handle('/askee/keys/documents/1', TEST_PROTOCOL_LIMITS, () => new Promise(() => {}))
    const opening = captureErrorCodes(
      alice.sealed.request(mute.self, TEST_PROTOCOL, utf8('x'), { timeout: 500 }),
    )
    await time.advance(500)
    expect((await opening).code).toBe('mesh/timeout')
    bob.sealed.handle(TEST_PROTOCOL, TEST_PROTOCOL_LIMITS, () => new Promise(() => {}))
    const asked = captureErrorCodes(sendText(alice, bob, 'x', { timeout: 60_000 }))
    const gone = new AbortController()
    const left = captureErrorCodes(sendText(alice, bob, 'x', { signal: gone.signal }))
    await eventually(() => alice.sessions.size === 1)
    gone.abort(new AskeeError('test/gone', 'no longer wanted'))
    expect((await left).code).toBe('test/gone')
    await time.advance(60_000)
    expect((await asked).code).toBe('mesh/timeout')
  })

  it('MSG-1 resends a request in a new session after the peer restarts', async () => {
    const { node } = createSessionTestNetwork()
    const [alice, bob] = [await node(), await node()]
    const received = registerEchoHandler(bob)
    await sendText(alice, bob, 'one')
    bob.sessions.endAll('restart')
    expect(await sendText(alice, bob, 'two')).toBe('two heard')
    expect(received).toEqual(['one', 'two'])
  })

  it.each([-4, 4])(
    'MSG-1 connects immediately to a newly started node whose clock is %i minutes off',
    async (minutes) => {
      const { node } = createSessionTestNetwork()
      const alice = await node({ clockOff: minutes * MINUTE })
      const bob = await node()
      for (const one of [alice, bob]) registerEchoHandler(one)
      expect(await sendText(alice, bob, 'one')).toBe('one heard')
      expect(await sendText(bob, alice, 'two')).toBe('two heard')
    },
  )

  it.each([
    [-6, 'envelope/stale'],
    [6, 'envelope/future'],
  ])('MSG-1 refuses a peer whose clock is %i minutes off, with the error %s', async (minutes, code) => {
    const { node, time } = createSessionTestNetwork()
    const [alice, bob] = [await node({ clockOff: minutes * MINUTE }), await node()]
    const received = registerEchoHandler(bob)
    // Wait until both nodes' keys are valid by both clocks.
    await time.advance(15 * MINUTE)
    const { code: mesh, peerCode } = await captureErrorCodes(sendText(alice, bob, 'one'))
    expect(mesh).toBe('mesh/unreachable')
    // Alice cannot open the rejection either, because it has the same skew.
    expect([code, code === 'envelope/stale' ? 'envelope/future' : 'envelope/stale']).toContain(peerCode)
    expect(received).toEqual([])
  })

  it('MSG-1 never handles a request twice if it is replayed, reflected, truncated or relayed by another peer', async () => {
    const { node } = createSessionTestNetwork()
    const wire = createRequestInterceptor()
    const [alice, bob, carol] = [await node({ wrap: wire.wrap }), await node(), await node()]
    const received = registerEchoHandler(bob)
    registerEchoHandler(carol)
    let frame = new Uint8Array()
    wire.next = (to, protocol, body, options) => {
      frame = Uint8Array.from(body)
      return alice.mesh.request(to, protocol, body, options)
    }
    await sendText(alice, bob, 'pay 10')
    await sendText(alice, carol, 'hello')
    const brought = async (by: SessionNode, to: SessionNode, bytes: Uint8Array): Promise<unknown> =>
      (await captureErrorCodes(by.mesh.request(to.id, TEST_PROTOCOL, bytes))).peerCode
    // The session's real peer gets the error inside the session.
    const replayed = await alice.mesh.request(bob.id, TEST_PROTOCOL, frame)
    expect(Buffer.from(replayed).toString('latin1')).not.toMatch(/session/)
    expect(replayed[1]).toBe(3)
    expect(await brought(carol, bob, frame)).toBe('session/wrong-peer')
    expect(await brought(alice, carol, frame)).toBe('session/unknown')
    expect(await brought(alice, bob, frame.slice(0, -1))).toBe('session/cut')
    const turned = Uint8Array.from(frame)
    turned[2] = 1
    expect(await brought(alice, bob, turned)).toBe('session/direction')
    const flipped = Uint8Array.from(frame)
    flipped[60] = (flipped[60] as number) ^ 1
    expect(await brought(alice, bob, flipped)).toBe('session/unreadable')
    expect(await brought(alice, bob, utf8('hello'))).toBe('session/malformed')
    expect(received).toEqual(['pay 10'])
  })

  it('MSG-1 accepts only the response that matches its request', async () => {
    const { node } = createSessionTestNetwork()
    const wire = createRequestInterceptor()
    const [alice, bob] = [await node({ wrap: wire.wrap }), await node()]
    const received = registerEchoHandler(bob)
    let first = new Uint8Array()
    wire.next = async (...args) => {
      first = Uint8Array.from(await alice.mesh.request(...args))
      return first
    }
    expect(await sendText(alice, bob, 'one')).toBe('one heard')
    wire.next = async () => first
    expect(await captureErrorCodes(sendText(alice, bob, 'two'))).toEqual({
      code: 'mesh/unreachable',
      peerCode: 'session/answer',
    })
    wire.next = async (_, __, body) => body
    expect(await captureErrorCodes(sendText(alice, bob, 'three'))).toEqual({
      code: 'mesh/unreachable',
      peerCode: 'session/answer',
    })
    wire.next = async (...args) => (await alice.mesh.request(...args)).slice(0, -1)
    expect(await captureErrorCodes(sendText(alice, bob, 'four'))).toEqual({
      code: 'mesh/unreachable',
      peerCode: 'session/cut',
    })
    expect(await sendText(alice, bob, 'five')).toBe('five heard')
    expect(received).toEqual(['one', 'four', 'five'])
  })
})
