import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type Clock,
  type Logger,
  type Mesh,
  type NodeId,
  type ProtocolName,
  systemRandom as random,
  silentLogger,
  type Timers,
  type TopicName,
  type TopicRules,
} from '@askee/core'
import { afterAll, beforeAll } from 'vitest'
import {
  createEnvelopeOpener,
  createEnvelopeSealer,
  createIdentity,
  createKeyExchange,
  createKeyRing,
  createKeyTopicRules,
  createPeerClocks,
  createPeerKeyCache,
  createSealedMesh,
  createSessionService,
  type EncodingSelector,
  type Identity,
  type KeyExchange,
  type KeyRing,
  openKeyStore,
  openSecureMessaging,
  openSoftwareDeviceKey,
  type PeerClocks,
  type PeerKeyCache,
  type SecureMessaging,
  type SessionService,
  type SessionServiceInit,
} from '../../src/index.ts'

let folder = ''

/** Sets up a temporary folder for the test nodes' keys. Call it at the top of each test file. */
export function useTemporaryKeyFolder(): void {
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'askee-sessions-'))
  })
  afterAll(() => rmSync(folder, { recursive: true }))
}

export const TEST_PROTOCOL: ProtocolName = '/askee/test/talk/1'
export const BACKGROUND_PROTOCOL = '/askee/test/background/1'
export const TEST_PROTOCOL_LIMITS = {
  maxRequestBytes: 65_536,
  maxResponseBytes: 65_536,
  ratePerSecond: 10_000,
  burst: 10_000,
  concurrency: 1_000,
}

export interface SessionNode {
  readonly id: NodeId
  readonly identity: Identity
  /** The underlying mesh, which carries the encrypted traffic. */
  readonly mesh: Mesh
  readonly sealed: Mesh
  readonly ring: KeyRing
  readonly exchange: KeyExchange
  readonly peerKeys: PeerKeyCache
  readonly peerClocks: PeerClocks
  readonly sessions: SessionService
  readonly conversations: SecureMessaging
  stop(): Promise<void>
}

export interface SessionNodeInit {
  readonly sessions?: Partial<SessionServiceInit>
  readonly critical?: readonly string[]
  readonly owner?: Identity
  readonly logger?: Logger
  readonly isKnown?: (peer: NodeId) => boolean
  readonly formOf?: (self: NodeId) => EncodingSelector
  /** Wraps the node's underlying mesh, so that a test can see or change the encrypted traffic. */
  wrap?(mesh: Mesh): Mesh
}

/** Starts a test node on the given mesh, with the keys and services that encrypted sessions need. */
export async function startSessionNode(
  parts: Clock & Timers,
  makeMesh: (identity: Identity, topics: ReadonlyMap<TopicName, TopicRules>) => Mesh,
  {
    wrap = (mesh) => mesh,
    owner,
    critical = [],
    isKnown = () => false,
    formOf,
    ...init
  }: SessionNodeInit = {},
): Promise<SessionNode> {
  const [clock, timers, logger] = [parts, parts, init.logger ?? silentLogger]
  const identity = createIdentity(random)
  const directory = join(folder, identity.id)
  const deviceKey = await openSoftwareDeviceKey({ path: `${directory}.key`, random })
  const store = await openKeyStore({ directory, deviceKey, random })
  const mesh = wrap(makeMesh(identity, createKeyTopicRules(clock)))
  const peerKeys = createPeerKeyCache(clock)
  const peerClocks = createPeerClocks(clock)
  const exchange: KeyExchange = createKeyExchange({
    mesh,
    peerClocks,
    peerKeys,
    documents: () => ring.documents(),
    logger,
  })
  const ring: KeyRing = createKeyRing({ identity, store, clock, timers, random, logger, announcer: exchange })
  const sealer = createEnvelopeSealer({
    identity,
    clock,
    random,
    recipientKey: (to, use) => exchange.current(to, use),
  })
  const opener = createEnvelopeOpener({ self: identity.id, clock, keyRing: ring, peerKeys })
  const sessions = createSessionService(
    {
      mesh,
      identity,
      clock,
      timers,
      random,
      logger,
      sealer,
      keyRing: ring,
      peerKeys,
      peerClocks,
      exchange,
      conversations: () => conversations,
      isKnown,
      formOf: formOf?.(identity.id),
    },
    { conversations: [{ conv: 'test', window: 64 }], ...init.sessions },
  )
  await mesh.start()
  await exchange.start()
  await ring.start()
  const conversations = await openSecureMessaging(
    { sealer, opener, keyRing: ring, store, clock, onFreeze: () => sessions.endAll('mode') },
    { self: identity.id, enterBy: [(owner ?? identity).id], leaveBy: [(owner ?? identity).id], critical },
  )
  await sessions.start()
  return {
    id: identity.id,
    peerClocks,
    identity,
    mesh,
    sealed: createSealedMesh(
      { mesh, sessions, clock, timers, peerClocks },
      { conv: 'test', protocols: [TEST_PROTOCOL, BACKGROUND_PROTOCOL], background: [BACKGROUND_PROTOCOL] },
    ),
    ring,
    exchange,
    peerKeys,
    sessions,
    conversations,
    async stop() {
      await sessions.stop()
      await ring.stop()
      await exchange.stop()
      await mesh.stop()
    },
  }
}
