import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { CONSENT_PROTOCOLS } from '@askee/consent'
import { AskeeError, type AuditSink, type Mesh, type NodeId, type Startable } from '@askee/core'
import {
  createEnvelopeOpener,
  createEnvelopeSealer,
  createSealedMesh,
  createSessionService,
  type EncodingSelector,
  type Identity,
  type KeyExchange,
  type KeyRing,
  type KeyStore,
  openSecureMessaging,
  type PeerClocks,
  type PeerKeyCache,
  type SecureMessaging,
} from '@askee/keys'
import type { SystemPorts } from '../../runtime/context.ts'
import { createSessionLog } from './session-log.ts'

/** The encrypted channel between requesters and workers. Its replay window is large, because requests may arrive out of order. */
const COMPUTE = { conv: 'compute', window: 1024 }
/** The encrypted channel for consent revocations and status lists. Both also travel by gossip and in signed records. */
const CONSENT = { conv: 'consent/exchange', window: 64 }
/** Name prefixes of the conversations that continue in paranoid mode. */
const CRITICAL = ['consent/']
const HEARTBEATS = [COMPUTE_PROTOCOL_IDS.pacedHeartbeat, COMPUTE_PROTOCOL_IDS.bufferedHeartbeat]

export interface NodeConversationsComponents extends SystemPorts {
  readonly identity: Identity
  /** The ID of the owner's key. The owner may put this node into paranoid mode, and only the owner may end that mode. */
  readonly owner: NodeId
  readonly store: KeyStore
  readonly mesh: Mesh
  readonly keyRing: KeyRing
  readonly peerKeys: PeerKeyCache
  readonly peerClocks: PeerClocks
  readonly exchange: KeyExchange
  readonly audit: AuditSink
  /**
   * Whether the peer holds a live consent of this node or was assigned a task by it. Such peers have priority under load. Not
   * called before the start.
   */
  readonly isKnown: (peer: NodeId) => boolean
  /** Chooses the message encoding of each session. Default: plain. */
  readonly formOf?: EncodingSelector | undefined
}

/** This node's encrypted message channels to its peers. Start them after the node's keys. */
export interface NodeConversations extends Startable {
  /** A mesh that sends all compute and consent requests in encrypted sessions. */
  readonly mesh: Mesh
  mode(): ReturnType<SecureMessaging['mode']>
  lastAlert(): ReturnType<SecureMessaging['lastAlert']>
  nextAlert(): ReturnType<SecureMessaging['nextAlert']>
  /**
   * Applies a signed alert that turns paranoid mode on or off. An alert that turns the mode off must be signed by the owner.
   * @throws AskeeError with the same codes as `SecureMessaging.alert`
   */
  alert(bytes: Uint8Array): Promise<void>
}

export function createNodeConversations(components: NodeConversationsComponents): NodeConversations {
  const { identity, owner, mesh, exchange, clock, timers, peerClocks } = components
  let started: SecureMessaging | undefined
  const conversations = (): SecureMessaging => {
    // The mesh starts earlier, so a request can arrive before the conversations are open.
    if (started === undefined) throw new AskeeError('keys/not-started', 'the keys are not ready yet')
    return started
  }
  const sealer = createEnvelopeSealer({
    ...components,
    recipientKey: (node, use) => exchange.current(node, use),
  })
  const opener = createEnvelopeOpener({ ...components, self: identity.id })
  const log = createSessionLog(components)
  const sessions = createSessionService(
    { ...components, sealer, conversations, observer: log },
    { conversations: [COMPUTE, CONSENT] },
  )
  const sealed = { sessions, clock, timers, peerClocks }
  const forConsent = createSealedMesh(
    { ...sealed, mesh },
    { conv: CONSENT.conv, protocols: CONSENT_PROTOCOLS },
  )

  return {
    mesh: createSealedMesh(
      { ...sealed, mesh: forConsent },
      { conv: COMPUTE.conv, protocols: Object.values(COMPUTE_PROTOCOL_IDS), background: HEARTBEATS },
    ),
    mode: () => conversations().mode(),
    lastAlert: () => conversations().lastAlert(),
    nextAlert: () => conversations().nextAlert(),
    alert: (bytes) => conversations().alert(bytes),
    async start() {
      const rules = { self: identity.id, enterBy: [owner, identity.id], leaveBy: [owner], critical: CRITICAL }
      const onFreeze = (): void => sessions.endAll('mode')
      started = await openSecureMessaging({ ...components, sealer, opener, onFreeze }, rules)
      await sessions.start()
    },
    async stop() {
      await sessions.stop()
      await log.settled()
    },
  }
}
