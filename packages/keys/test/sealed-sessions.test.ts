import { AskeeError, type Mesh, silentLogger } from '@askee/core'
import { eventually, overrideMethods } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { signAlert } from '../src/index.ts'
import {
  captureErrorCodes,
  createRequestInterceptor,
  createSessionTestNetwork,
  HOUR,
  MINUTE,
  registerEchoHandler,
  sendText,
} from './support/session-network.ts'
import { type SessionNode, useTemporaryKeyFolder } from './support/session-node.ts'
import { waitForKeyRotations } from './support/settled.ts'

useTemporaryKeyFolder()

describe('sessions and key changes', () => {
  it('KEY-1 when either peer revokes its key, the session ends and the next request opens a new one', async () => {
    const { node, network } = createSessionTestNetwork()
    const [alice, bob] = [await node(), await node()]
    const received = registerEchoHandler(bob)
    await sendText(alice, bob, 'one')
    // Bob's emergency reaches Alice by gossip, and both sessions end at once.
    await bob.ring.emergency('compromised', ['sealing'])
    expect(bob.sessions.size).toBe(0)
    await eventually(() => alice.sessions.size === 0)
    expect(await sendText(alice, bob, 'two')).toBe('two heard')
    // During a partition Alice misses the gossip, and finds out on her next request.
    network.partition([alice.id], [bob.id])
    await bob.ring.emergency('compromised', ['sealing'])
    network.heal()
    expect(alice.sessions.size).toBe(1)
    expect(await sendText(alice, bob, 'three')).toBe('three heard')
    // Now the initiator has the emergency.
    network.partition([alice.id], [bob.id])
    await alice.ring.emergency('compromised', ['sealing'])
    network.heal()
    expect(alice.sessions.size).toBe(0)
    expect(await sendText(alice, bob, 'four')).toBe('four heard')
    expect(received).toEqual(['one', 'two', 'three', 'four'])
    await bob.ring.revokeIdentity('compromised')
    await eventually(() => alice.sessions.size === 0)
    expect((await captureErrorCodes(sendText(alice, bob, 'five'))).peerCode).toBe('keys/identity-revoked')
  })

  it('KEY-1 no message is lost during daily key rotation under load', async () => {
    const { node, time } = createSessionTestNetwork()
    const [alice, bob] = [await node(), await node()]
    const received = registerEchoHandler(bob)
    const opened = new Set<string>()
    for (let step = 0; step < 30; step++) {
      const texts = [0, 1, 2].map((i) => `${step}.${i}`)
      const answers = await Promise.all(texts.map((text) => sendText(alice, bob, text)))
      expect(answers).toEqual(texts.map((text) => `${text} heard`))
      opened.add((await alice.sessions.to(bob.id, 'test')).context.responderKid)
      await time.advance(2 * HOUR)
      await waitForKeyRotations(bob.ring, time.now())
    }
    expect(received.length).toBe(90)
    expect(opened.size).toBeGreaterThanOrEqual(3)
  })

  it('KEY-1 a session ends when the key that its handshake used is destroyed at the end of the grace period', async () => {
    const { node, time } = createSessionTestNetwork()
    const kept = { sessions: { limits: { idleAfter: 1e12, lifetime: 1e12 } } }
    const [alice, bob] = [await node(kept), await node(kept)]
    registerEchoHandler(bob)
    await sendText(alice, bob, 'one')
    const pass = async (hours: number): Promise<void> => {
      for (let hour = 0; hour < hours; hour++) {
        await time.advance(HOUR)
        for (const one of [alice, bob]) await waitForKeyRotations(one.ring, time.now())
      }
    }
    await pass(47)
    expect(bob.sessions.size).toBe(1)
    await pass(2)
    expect(bob.sessions.size).toBe(0)
    expect(await sendText(alice, bob, 'two')).toBe('two heard')
  })
})

describe('sessions', () => {
  it('MSG-1 start no handshake for a caller that has aborted, because nobody would handle its failure', async () => {
    const { node } = createSessionTestNetwork()
    const [alice, bob, carl] = [await node(), await node(), await node()]
    await expect(alice.sessions.to(bob.id, 'test', AbortSignal.abort('gone'))).rejects.toBe('gone')
    // Two whole handshakes later, the first would have ended.
    for (const peer of [alice, bob]) await carl.sessions.to(peer.id, 'test')
    expect([alice.sessions.size, bob.sessions.size]).toEqual([1, 1])
  })

  it('MSG-1 exchange a final checkpoint and then end when they are idle', async () => {
    const { node, time } = createSessionTestNetwork()
    const [alice, bob] = [await node(), await node()]
    registerEchoHandler(bob)
    await sendText(alice, bob, 'one')
    const session = await alice.sessions.to(bob.id, 'test')
    await time.advance(90_000)
    await eventually(() => !session.wantsFlush)
    expect([alice.sessions.size, bob.sessions.size]).toEqual([1, 1])
    await time.advance(12 * MINUTE)
    expect([alice.sessions.size, bob.sessions.size]).toEqual([0, 0])
  })

  it('MSG-1 are renewed hourly, and stay in use as long as the renewal keeps failing', async () => {
    const { node, time } = createSessionTestNetwork()
    let attempts = 0
    let isBlocked = false
    const wrap = (mesh: Mesh): Mesh =>
      overrideMethods(mesh, {
        request: (...args) => {
          if (args[1] === '/askee/session/open/1') attempts += 1
          if (args[1] !== '/askee/session/open/1' || !isBlocked) return mesh.request(...args)
          return Promise.reject(new AskeeError('mesh/unreachable', 'blocked'))
        },
      })
    const [alice, bob] = [await node({ wrap }), await node()]
    registerEchoHandler(bob)
    const sids = new Set<string>()
    const talkFor = async (minutes: number): Promise<void> => {
      for (let minute = 0; minute < minutes; minute += 5) {
        await sendText(alice, bob, 'on')
        sids.add((await alice.sessions.to(bob.id, 'test')).context.sid)
        await time.advance(5 * MINUTE)
      }
    }
    await talkFor(55)
    expect([attempts, sids.size]).toEqual([1, 1])
    isBlocked = true
    await talkFor(30)
    expect(sids.size).toBe(1)
    attempts = 0
    for (let i = 0; i < 20; i++) await sendText(alice, bob, 'on')
    expect(attempts).toBeLessThanOrEqual(1)
    isBlocked = false
    await talkFor(15)
    expect(sids.size).toBe(2)
  })

  it('MSG-1 end after two hours even if renewal fails', async () => {
    const { node, time } = createSessionTestNetwork()
    let isBlocked = false
    const wrap = (mesh: Mesh): Mesh =>
      overrideMethods(mesh, {
        request: (...args) =>
          args[1] === '/askee/session/open/1' && isBlocked
            ? Promise.reject(new AskeeError('mesh/unreachable', 'blocked'))
            : mesh.request(...args),
      })
    const [alice, bob] = [await node({ wrap }), await node()]
    registerEchoHandler(bob)
    await sendText(alice, bob, 'on')
    isBlocked = true
    for (let minute = 0; minute < 120; minute += 5) {
      expect(await sendText(alice, bob, 'on')).toBe('on heard')
      await time.advance(5 * MINUTE)
    }
    expect((await captureErrorCodes(sendText(alice, bob, 'on'))).code).toBe('mesh/unreachable')
    expect([alice.sessions.size, bob.sessions.size]).toEqual([0, 0])
    isBlocked = false
    expect(await sendText(alice, bob, 'on')).toBe('on heard')
  })

  it('MSG-1 cannot be opened by replaying a handshake message', async () => {
    const { node } = createSessionTestNetwork()
    const open = '/askee/session/open/1'
    const hellos: Uint8Array[] = []
    const answers: Uint8Array[] = []
    let instead: Uint8Array | undefined
    const wrap = (mesh: Mesh): Mesh =>
      overrideMethods(mesh, {
        request: async (to, protocol, body, options) => {
          const answer = await mesh.request(to, protocol, body, options)
          if (protocol !== open) return answer
          hellos.push(Uint8Array.from(body))
          answers.push(Uint8Array.from(answer))
          return instead ?? answer
        },
      })
    const [alice, bob, carol] = [await node({ wrap }), await node(), await node()]
    const received = registerEchoHandler(bob)
    await sendText(alice, bob, 'one')
    const [hello, accept] = [hellos[0], answers[0]] as [Uint8Array, Uint8Array]
    const brought = await captureErrorCodes(carol.mesh.request(bob.id, open, hello))
    expect(brought.peerCode).toBe('session/wrong-peer')
    await alice.mesh.request(bob.id, open, hello)
    expect(bob.sessions.size).toBe(1)
    // If the session is gone, a replay creates one whose keys nobody has, which costs only one of Alice's slots.
    bob.sessions.endAll('restart')
    await alice.mesh.request(bob.id, open, hello)
    expect(await sendText(alice, bob, 'two')).toBe('two heard')
    alice.sessions.endAll('restart')
    instead = accept
    expect((await captureErrorCodes(sendText(alice, bob, 'three'))).peerCode).toBe('session/accept')
    instead = undefined
    const refused = { code: 'session/refused', peerCode: 'session/conversation' }
    expect(await captureErrorCodes(alice.sessions.to(bob.id, 'none'))).toEqual(refused)
    instead = answers.at(-1)
    expect((await captureErrorCodes(alice.sessions.to(bob.id, 'none'))).code).toBe('session/accept')
    expect(received).toEqual(['one', 'two'])
  })

  it('MSG-1 end with a warning if the peer stops sending signed session checkpoints', async () => {
    const { node, time } = createSessionTestNetwork()
    const wrap = (mesh: Mesh): Mesh =>
      overrideMethods(mesh, {
        request: (...args) =>
          args[1] === '/askee/session/checkpoint/1'
            ? Promise.reject(new AskeeError('mesh/unreachable', 'blocked'))
            : mesh.request(...args),
      })
    const warned: object[] = []
    const logger = overrideMethods(silentLogger, { warn: (fields) => void warned.push(fields as object) })
    const [alice, bob] = [await node({ wrap }), await node({ logger })]
    registerEchoHandler(bob)
    await sendText(alice, bob, 'one')
    await time.advance(3 * MINUTE)
    expect([bob.sessions.size, warned]).toEqual([1, []])
    await time.advance(10_000)
    expect(bob.sessions.size).toBe(0)
    expect(warned).toEqual([{ peer: alice.id, conv: 'test', why: 'session/unsigned' }])
    expect(await sendText(alice, bob, 'two')).toBe('two heard')
  })

  it('MSG-1 stay open after one message is rejected', async () => {
    const { node, time } = createSessionTestNetwork()
    const wire = createRequestInterceptor()
    const [alice, bob] = [await node({ wrap: wire.wrap }), await node()]
    const received = registerEchoHandler(bob)
    await sendText(alice, bob, 'one')
    const { sid } = (await alice.sessions.to(bob.id, 'test')).context
    // Delay the message beyond its lifetime.
    wire.next = async (...args) => {
      await time.advance(5 * MINUTE + 1)
      return alice.mesh.request(...args)
    }
    expect(await sendText(alice, bob, 'two', { timeout: 10 * MINUTE })).toBe('two heard')
    // Reorder the message by more than the window.
    wire.next = async (...args) => {
      for (let i = 0; i < 70; i++) await sendText(alice, bob, 'fast')
      return alice.mesh.request(...args)
    }
    expect(await sendText(alice, bob, 'slow')).toBe('slow heard')
    expect((await alice.sessions.to(bob.id, 'test')).context.sid).toBe(sid)
    expect(received.filter((text) => text !== 'fast')).toEqual(['one', 'two', 'slow'])
  })

  it.each([
    ['bare', 'say \u001b[2J', 'mesh/unreachable', 'mesh/refused'],
    ['in the session', 'no \u001b[2J', 'mesh/unreachable', 'codec/schema'],
  ])(
    "NET-5 report a peer's error code to the caller only if the code is well-formed (%s)",
    async (where, text, code, peerCode) => {
      const { node } = createSessionTestNetwork()
      const wire = createRequestInterceptor()
      const [alice, bob] = [await node({ wrap: wire.wrap }), await node()]
      registerEchoHandler(bob)
      if (where === 'bare') {
        const refuse = async (): Promise<Uint8Array> => {
          wire.next = refuse
          throw new AskeeError('mesh/refused', 'refused', { code: text })
        }
        wire.next = refuse
      }
      expect(await captureErrorCodes(sendText(alice, bob, text))).toEqual({ code, peerCode })
    },
  )

  it('MSG-1 are limited in number, and unknown peers evict only each other’s', async () => {
    const { node } = createSessionTestNetwork()
    const limits = { acceptedPerPeer: 2, unknown: 3 }
    const [alice, erin] = [await node(), await node()]
    const bob = await node({ sessions: { limits }, isKnown: (peer) => peer === erin.id })
    const received = registerEchoHandler(bob)
    for (const text of ['one', 'two', 'three', 'four']) {
      await sendText(alice, bob, text)
      alice.sessions.endAll('forgotten')
      expect(bob.sessions.size).toBeLessThanOrEqual(2)
    }
    const [carol, dave] = [await node(), await node()]
    await sendText(carol, bob, 'five')
    expect(bob.sessions.size).toBe(3)
    registerEchoHandler(dave)
    expect(await sendText(bob, dave, 'to a stranger')).toBe('to a stranger heard')
    expect(await sendText(erin, bob, 'known')).toBe('known heard')
    received.splice(5, 1)
    expect(bob.sessions.size).toBe(5)
    expect(await sendText(dave, bob, 'seven')).toBe('seven heard')
    expect(bob.sessions.size).toBe(5)
    expect(received).toEqual(['one', 'two', 'three', 'four', 'five', 'seven'])
  })

  it('MSG-2 use two encryption layers in paranoid mode, where only critical conversations continue', async () => {
    const { node } = createSessionTestNetwork()
    const owner = await node()
    const bob = await node({ owner: owner.identity, critical: ['test/'] })
    const carol = await node({ owner: owner.identity })
    const alice = await node()
    for (const one of [bob, carol]) registerEchoHandler(one)
    await sendText(alice, bob, 'one')
    await sendText(alice, carol, 'one')
    let sequence = 1
    const alert = async (action: 'enter' | 'leave', to: SessionNode): Promise<void> => {
      const at = 1_700_000_000_000
      await to.conversations.alert(
        signAlert(owner.identity, { action, node: to.id, sequence: sequence++, at, reason: 'drill' }),
      )
    }
    await alert('enter', bob)
    await alert('enter', carol)
    expect([bob.sessions.size, carol.sessions.size]).toEqual([0, 0])
    expect(await sendText(alice, bob, 'two')).toBe('two heard')
    expect((await alice.sessions.to(bob.id, 'test')).layers).toBe('double')
    expect((await captureErrorCodes(sendText(alice, carol, 'two'))).peerCode).toBe('paranoid/frozen')
    expect((await captureErrorCodes(sendText(carol, alice, 'two'))).peerCode).toBe('paranoid/frozen')
    await alert('leave', carol)
    expect(await sendText(alice, carol, 'three')).toBe('three heard')
    expect((await alice.sessions.to(carol.id, 'test')).layers).toBe('single')
  })
})
