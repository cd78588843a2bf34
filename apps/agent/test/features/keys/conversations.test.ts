import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { CONSENT_PROTOCOLS } from '@askee/consent'
import {
  AskeeError,
  type AuditEvent,
  errorCode,
  fromUtf8,
  type Mesh,
  type ProtocolName,
  systemRandom as random,
  silentLogger,
  systemClock,
  systemTimers,
  utf8,
} from '@askee/core'
import { createMemoryBlockStore, eventually, overrideMethods } from '@askee/core/testing'
import {
  createIdentity,
  createKeyTopicRules,
  type Identity,
  openKeyStore,
  openSoftwareDeviceKey,
  signAlert,
} from '@askee/keys'
import { createLibp2pMesh } from '@askee/network'
import { afterEach, describe, expect, it } from 'vitest'
import { createNodeKeyService, type NodeKeyService } from '../../../src/features/keys/service.ts'

const SAY = COMPUTE_PROTOCOL_IDS.settle
const [REVOKE] = CONSENT_PROTOCOLS as [ProtocolName]
const LIMITS = {
  maxRequestBytes: 65_536,
  maxResponseBytes: 65_536,
  ratePerSecond: 10_000,
  burst: 10_000,
  concurrency: 1_000,
}
const folder = mkdtempSync(join(tmpdir(), 'askee-conversations-'))
const stops: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop()
  rmSync(folder, { recursive: true, force: true })
})

interface Node {
  readonly identity: Identity
  readonly keys: NodeKeyService
  /** The underlying libp2p mesh. */
  readonly wire: Mesh
  readonly mesh: Mesh
  /** The protocol and bytes of each request that this node sent. */
  readonly sent: { protocol: string; body: Uint8Array }[]
  /** The messages that this node received. */
  readonly received: string[]
  readonly events: AuditEvent[]
}

/** A node over real libp2p and TCP, with the keys and conversations of the agent. */
async function node(owner: Identity, first?: Node, isKnown = () => false): Promise<Node> {
  const identity = createIdentity(random)
  const parts = { identity, clock: systemClock, timers: systemTimers, random, logger: silentLogger }
  const topics = createKeyTopicRules(systemClock)
  const libp2p = createLibp2pMesh(
    { ...parts, blocks: createMemoryBlockStore() },
    {
      network: 'local',
      listen: ['/ip4/127.0.0.1/tcp/0'],
      bootstrap: [],
      mdns: 'off',
      topics,
    },
  )
  await libp2p.start()
  stops.push(() => libp2p.stop())
  if (first !== undefined) await libp2p.dial(first.wire.addresses()[0] as string)
  const sent: Node['sent'] = []
  const wire = overrideMethods<Mesh>(libp2p, {
    request: (to, protocol, body, options) => {
      sent.push({ protocol, body: Uint8Array.from(body) })
      return libp2p.request(to, protocol, body, options)
    },
  })
  const deviceKey = await openSoftwareDeviceKey({ path: join(folder, `${identity.id}.key`), random })
  const store = await openKeyStore({ directory: join(folder, identity.id), deviceKey, random })
  const events: AuditEvent[] = []
  const audit = { append: async (event: AuditEvent) => ({ index: events.push(event), leaf: '' }) }
  const keys = createNodeKeyService({
    ...parts,
    owner: owner.id,
    store,
    audit,
    sealLog: () => {},
    mesh: wire,
    isKnown,
    isAdmitted: () => false,
  })
  await keys.start()
  stops.push(() => keys.stop())
  const { mesh } = keys.conversations
  const received: string[] = []
  mesh.handle(SAY, LIMITS, async ({ body }) => {
    const text = fromUtf8(body)
    received.push(text)
    if (text === 'no') throw new AskeeError('test/refused', 'a reason')
    return utf8(`${text} heard`)
  })
  return { identity, keys, wire, mesh, sent, received, events }
}

function say(from: Node, to: Node, text: string): Promise<string> {
  return from.mesh.request(to.wire.self, SAY, utf8(text), { timeout: 60_000 }).then(fromUtf8)
}

async function outcome(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => 'answered',
    (error: unknown) => (error as AskeeError<string, { code?: unknown }>).details.code ?? errorCode(error),
  )
}

describe('conversations of requester and worker over libp2p', () => {
  it('AUD-1 leave the same hashes in the audit logs of both partners, and none for an unknown peer', async () => {
    const owner = createIdentity(random)
    let hasConsent = true
    const alice = await node(owner, undefined, () => true)
    const [bob, carol] = [await node(owner, alice, () => hasConsent), await node(owner, alice)]
    for (let round = 0; round < 7; round++)
      await Promise.all(Array.from({ length: 20 }, (_, i) => say(alice, bob, `${i}`)))
    await say(alice, carol, 'hello')
    hasConsent = false
    for (const { keys } of [alice, bob, carol]) await keys.conversations.stop()
    const logged = ({ events }: Node, { identity }: Node) =>
      events
        .filter(({ action, subject }) => action === 'session.closed' && subject === identity.id)
        .map(({ content }) => content)
    const { session, sentHash, receivedHash } = logged(alice, bob)[0]!
    expect(sentHash).toMatch(/^[0-9a-f]{64}$/)
    expect(sentHash).not.toBe(receivedHash)
    expect(logged(bob, alice)).toMatchObject([
      { session, sentHash: receivedHash, receivedHash: sentHash, sent: 140, received: 140, signed: 128 },
    ])
    expect(logged(carol, alice)).toEqual([])
  })

  it('MSG-1 KEY-1 stay encrypted and lose no messages while keys are rotated and revoked', async () => {
    const owner = createIdentity(random)
    const alice = await node(owner)
    const bob = await node(owner, alice)
    let n = 0
    const load = async (): Promise<void> => {
      const texts = Array.from({ length: 40 }, () => `message ${n++}`)
      const answers = await Promise.all(
        texts.flatMap((text) => [say(alice, bob, `a ${text}`), say(bob, alice, `b ${text}`)]),
      )
      expect(answers).toEqual(texts.flatMap((text) => [`a ${text} heard`, `b ${text} heard`]))
    }
    await load()
    for (const one of [alice, bob, alice]) {
      // Rotate while messages are in flight.
      await Promise.all([load(), one.keys.rotate(['sealing'])])
    }
    expect(bob.received).toHaveLength(n)
    expect(new Set(bob.received).size).toBe(n)

    const kid = bob.keys.known(alice.wire.self, 'sealing').kid
    const hello = alice.sent.findLast(({ protocol }) => protocol === '/askee/session/open/1')
    const frame = alice.sent.findLast(({ protocol }) => protocol === SAY)
    await bob.keys.emergency('drill', ['sealing'])
    // Recorded traffic is useless: its session is gone, and so is the key of its handshake.
    expect(await outcome(alice.wire.request(bob.wire.self, SAY, frame?.body as Uint8Array))).toBe(
      'session/unknown',
    )
    const answer = await alice.wire.request(bob.wire.self, '/askee/session/open/1', hello?.body as Uint8Array)
    expect(Buffer.from(answer).toString('latin1')).toContain('error/1')
    expect(bob.received).toHaveLength(n)
    await eventually(() => expect(alice.keys.known(bob.wire.self, 'sealing').kid).not.toBe(kid))
    await load()
    await alice.keys.emergency('drill', ['sealing'])
    await load()
    expect(await outcome(say(alice, bob, 'no'))).toBe('test/refused')
    for (const { sent } of [alice, bob]) {
      expect(sent.length).toBeGreaterThan(n)
      for (const { body } of sent) expect(Buffer.from(body).toString('latin1')).not.toMatch(/message \d/)
    }
  })

  it('MSG-2 are refused in paranoid mode until the owner ends that mode', async () => {
    const owner = createIdentity(random)
    const alice = await node(owner)
    const bob = await node(owner, alice)
    expect(await say(alice, bob, 'one')).toBe('one heard')
    const alert = (action: 'enter' | 'leave', by: Identity, sequence: number): Promise<void> =>
      bob.keys.conversations.alert(
        signAlert(by, { action, node: bob.wire.self, sequence, at: systemClock.now(), reason: 'drill' }),
      )
    const before = bob.keys.keys().filter(({ state }) => state === 'active')
    await alert('enter', bob.identity, 1)
    expect(bob.keys.conversations.mode()).toBe('paranoid')
    for (const { kid } of before) {
      expect(bob.keys.keys().find((key) => key.kid === kid && key.state === 'active')).toBeUndefined()
    }
    expect(await outcome(say(alice, bob, 'two'))).toBe('paranoid/frozen')
    expect(await outcome(say(bob, alice, 'two'))).toBe('paranoid/frozen')
    // Consent messages are critical, so they continue, with two layers of encryption.
    bob.mesh.handle(REVOKE, LIMITS, async ({ body }) => body)
    expect(await alice.mesh.request(bob.wire.self, REVOKE, utf8('revoked'))).toEqual(utf8('revoked'))
    const hello = alice.sent.findLast(({ protocol }) => protocol === '/askee/session/open/1')
    expect(Buffer.from(hello?.body as Uint8Array).toString('latin1')).toContain('double/1')
    for (const { protocol, body } of alice.sent) {
      if (protocol === REVOKE) expect(Buffer.from(body).toString('latin1')).not.toContain('revoked')
    }
    expect(await outcome(alert('leave', bob.identity, 2))).toBe('paranoid/alert-signer')
    await alert('leave', owner, 2)
    expect(await say(alice, bob, 'three')).toBe('three heard')
    expect(bob.received).toEqual(['one', 'three'])
  })
})
