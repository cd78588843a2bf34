import { type NodeId, type Startable, startAll } from '@askee/core'
import {
  createKeyAnnouncer,
  createKeyExchange,
  createKeyRing,
  createPeerClocks,
  createPeerKeyCache,
  createRevocationPublisher,
  createRevocationRecordService,
  createRevokedIdentityStore,
  type Identity,
  type KeyBundle,
  type KeyRing,
  type KeyRingComponents,
  type PeerClocks,
  type PeerKeyCache,
  type RevocationPublisher,
  ROTATING_KEY_USES,
  type RotatingKeyUse,
  type SigningKeyUse,
} from '@askee/keys'
import {
  createNodeConversations,
  type NodeConversations,
  type NodeConversationsComponents,
} from './conversations.ts'
import { createRotationLog } from './rotation-log.ts'

export interface NodeKeyServiceComponents
  extends Omit<NodeConversationsComponents, 'keyRing' | 'peerKeys' | 'peerClocks' | 'exchange'> {
  readonly sealLog: NonNullable<KeyRingComponents['sealLog']>
  /**
   * Whether the ID belongs to a peer with a live consent, or to the user's owner root. Stored identity revocations of such IDs
   * are never evicted to make space for revocations of unknown peers.
   */
  readonly isAdmitted: (id: NodeId) => boolean
}

/** This node's own keys and its cache of peers' keys. */
export interface NodeKeyService extends Startable {
  /** The encrypted sessions that use these keys. */
  readonly conversations: NodeConversations
  readonly peerClocks: Pick<PeerClocks, 'isSkewed'>
  keys(): ReturnType<KeyRing['keys']>
  /** Rotates the keys now and logs the rotation in the audit log. The old keys still decrypt during their grace period. */
  rotate(uses?: readonly RotatingKeyUse[]): Promise<void>
  /**
   * Revokes and replaces all keys for the given uses (default: all uses), and announces this to peers.
   * @param reason recorded only in the audit log; peers see `compromised`
   */
  emergency(reason: string, uses?: readonly RotatingKeyUse[]): Promise<void>
  /** Publishes identity revocations that an owner root signed. The caller must start and stop this publisher itself. */
  readonly identityRevocations: RevocationPublisher
  /** The active signing key for the given purpose. @throws AskeeError `keys/unknown-key` */
  signer(use: SigningKeyUse): Promise<Identity>
  /** Subscribes to revocations of peers' keys. */
  onVoid: PeerKeyCache['onVoid']
  /** A peer's current key from the cache, without any request. @throws AskeeError as `PeerKeyCache.current` */
  known(node: NodeId, use: RotatingKeyUse): KeyBundle
  /** Fetches a peer's public keys. @throws AskeeError with a MeshErrorCode if the peer is unreachable */
  ask(node: NodeId, signal?: AbortSignal): Promise<void>
}

/** Connects this node's key ring to the exchange of public keys, which starts before the key ring and stops after it. */
export function createNodeKeyService(components: NodeKeyServiceComponents): NodeKeyService {
  const { mesh, clock, logger, audit } = components
  const peerKeys = createPeerKeyCache(clock, undefined, components.isAdmitted)
  const peerClocks = createPeerClocks(clock)
  const records = createRevocationRecordService(components)
  const announcer = createKeyAnnouncer({ mesh, records })
  const rotations = createRotationLog(audit)
  const ring = createKeyRing({ ...components, audit: rotations.sink, announcer })
  rotations.follow(ring)
  const exchange = createKeyExchange({
    mesh,
    peerKeys,
    peerClocks,
    documents: () => ring.documents(),
    records,
    logger,
  })
  const conversations = createNodeConversations({
    ...components,
    keyRing: ring,
    peerKeys,
    peerClocks,
    exchange,
  })
  let stopAll = async (): Promise<void> => {}

  return {
    conversations,
    peerClocks,
    async start(signal) {
      const revoked = createRevokedIdentityStore({ ...components, peerKeys })
      stopAll = await startAll([revoked, exchange, ring, conversations], signal)
    },
    stop: () => stopAll(),
    keys: () => ring.keys(),
    async rotate(uses = ROTATING_KEY_USES) {
      await rotations.during('asked', async () => {
        for (const use of uses) await ring.rotate(use)
      })
    },
    async emergency(reason, uses = ROTATING_KEY_USES) {
      const content = { uses: uses.join(' '), reason }
      const record = (outcome: 'done' | 'failed') =>
        audit.append({ action: 'key.emergency', subject: 'system', outcome, content })
      // Revoke first, so that a failing audit log cannot keep a stolen key valid.
      try {
        await rotations.during('emergency', () => ring.emergency('compromised', uses))
      } catch (error) {
        await record('failed').catch(() => undefined)
        throw error
      }
      await record('done')
    },
    identityRevocations: createRevocationPublisher({ ...components, peerKeys, announcer }),
    signer: (use) => ring.signer(use),
    onVoid: (listener) => peerKeys.onVoid(listener),
    known: (node, use) => peerKeys.current(node, use),
    ask: (node, signal) => exchange.fetch(node, signal),
  }
}
