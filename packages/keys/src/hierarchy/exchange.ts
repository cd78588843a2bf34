import {
  AskeeError,
  decode,
  encode,
  errorCode,
  errorText,
  type Logger,
  type Mesh,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type Startable,
} from '@askee/core'
import { bytesUpTo } from '@askee/core/schemas'
import { z } from 'zod'
import { type KeyBundle, MAX_KEY_BUNDLE_BYTES, MAX_REVOCATION_BYTES, verifyKeyBundle } from './documents.ts'
import type { KeyAnnouncer, KeyRing } from './key-ring.ts'
import type { PeerClocks } from './peer-clocks.ts'
import type { PeerKeyCache } from './peer-keys.ts'
import type { RevocationRecordService } from './revocation-records.ts'
import { decodeAnnouncement, encodeAnnouncement, KEYS_TOPIC, type KeyAnnouncement } from './topic.ts'
import type { RotatingKeyUse } from './uses.ts'

/** The protocol for fetching a node's signed key bundles and revocations. */
export const KEY_DOCUMENTS_PROTOCOL: ProtocolName = '/askee/keys/documents/1'

const MAX_DOCUMENTS = 16
const MAX_RESPONSE_BYTES = 65_536
export const KEY_DOCUMENTS_LIMITS: ProtocolLimits = {
  maxRequestBytes: 16,
  maxResponseBytes: MAX_RESPONSE_BYTES,
  ratePerSecond: 1,
  burst: 10,
  concurrency: 2,
}

const documents = (maxBytes: number): z.ZodType<Uint8Array[]> =>
  z.array(bytesUpTo(maxBytes)).max(MAX_DOCUMENTS)
export const keyDocumentsSchema = z.strictObject({
  revocations: documents(MAX_REVOCATION_BYTES + 256),
  bundles: documents(MAX_KEY_BUNDLE_BYTES + 256),
})

export interface KeyExchangeComponents {
  readonly mesh: Mesh
  readonly peerKeys: PeerKeyCache
  /** Returns this node's own signed public keys and revocations, which are served to peers. */
  readonly documents: KeyRing['documents']
  /** Key revocations in the DHT. Without it, a revocation that gossip missed is learned only from the node that issued it. */
  readonly records?: RevocationRecordService
  /** With it, each request for keys carries the time, so that the other node can name a wrong clock too. */
  readonly peerClocks?: PeerClocks
  readonly logger: Logger
}

/** Distributes public keys between nodes. Revocations and unscheduled keys are gossiped, and any key can be requested. */
export interface KeyExchange extends Startable, KeyAnnouncer {
  /**
   * Returns a node's current public key for the given purpose, fetching it if none is cached.
   * @throws AskeeError as `PeerKeyCache.current`, `keys/clock-skew` if the node's current keys are expired or not yet valid
   *   by this node's clock, or a MeshErrorCode if the node is unreachable
   */
  current(node: NodeId, use: RotatingKeyUse, signal?: AbortSignal): Promise<KeyBundle>
  /** Fetches a node's signed public keys and revocations, ignoring any that are expired or signed by another node. */
  fetch(node: NodeId, signal?: AbortSignal): Promise<void>
}

/**
 * Creates the `KeyAnnouncer`, which gossips this node's keys. It is separate from `KeyExchange` to avoid a circular dependency:
 * the key ring needs the announcer, and `KeyExchange` needs the key ring.
 */
export function createKeyAnnouncer(
  components: Pick<KeyExchangeComponents, 'mesh' | 'records'>,
): KeyAnnouncer {
  const { mesh, records } = components
  return {
    async announce(kind, document) {
      if (kind === 'revocation') void records?.put(document)
      await mesh.publish(KEYS_TOPIC, encodeAnnouncement(kind, document))
    },
  }
}

export function createKeyExchange(components: KeyExchangeComponents): KeyExchange {
  const { mesh, peerKeys, peerClocks, logger } = components
  const cancels: (() => void)[] = []

  /** Returns the error code if the document is refused. */
  const acceptDocument = (
    kind: KeyAnnouncement['kind'],
    document: Uint8Array,
    from: NodeId,
  ): string | undefined => {
    try {
      if (kind === 'bundle') peerKeys.acceptBundle(document, from)
      else if (kind === 'void') peerKeys.acceptVoid(document)
      else peerKeys.acceptRevocation(document, from)
      return undefined
    } catch (error) {
      if (!(error instanceof AskeeError)) throw error
      logger.debug({ from, kind, code: error.code }, 'a key document was refused')
      return error.code
    }
  }

  /** Revocation checks in progress, which concurrent callers share. */
  const checks = new Map<NodeId, Promise<void>>()

  /** If a check is due, looks for missed revocations of `node`: directly if it is connected, else in the DHT. Never throws. */
  const checkIfDue = (node: NodeId): Promise<void> => {
    const { records } = components
    const inProgress = checks.get(node)
    if (inProgress !== undefined) return inProgress
    if (records?.isDue(node) !== true) return Promise.resolve()
    const check = checkRevocations(node, records).finally(() => checks.delete(node))
    checks.set(node, check)
    return check
  }
  const checkRevocations = async (node: NodeId, records: RevocationRecordService): Promise<void> => {
    try {
      if (mesh.isConnected(node)) await fetch(node)
      else for (const document of await records.find(node)) acceptDocument('revocation', document, node)
      records.scheduleNextCheck(node, 'done')
    } catch (error) {
      records.scheduleNextCheck(node, 'failed')
      logger.debug(
        { node, error: errorText(error) },
        'the key revocations of a computer could not be checked',
      )
    }
  }

  /** Returns the bundles that were accepted, or refused only because they have expired. */
  const fetch = async (node: NodeId, signal?: AbortSignal): Promise<Uint8Array[]> => {
    const options = { maxResponseBytes: MAX_RESPONSE_BYTES, ...(signal === undefined ? {} : { signal }) }
    const time = peerClocks?.encodeTime() ?? new Uint8Array(0)
    const bytes = await mesh.request(node, KEY_DOCUMENTS_PROTOCOL, time, options)
    const { revocations, bundles } = decode(bytes, keyDocumentsSchema, MAX_RESPONSE_BYTES)
    for (const document of revocations) acceptDocument('revocation', document, node)
    return bundles.filter((document) => {
      const refusal = acceptDocument('bundle', document, node)
      return refusal === undefined || refusal === 'keys/bundle-expired'
    })
  }

  return {
    async start() {
      cancels.push(
        mesh.subscribe(KEYS_TOPIC, ({ from, body }) => {
          if (from === mesh.self) return
          const { kind, document } = decodeAnnouncement(body)
          acceptDocument(kind, document, from)
        }),
        mesh.handle(KEY_DOCUMENTS_PROTOCOL, KEY_DOCUMENTS_LIMITS, async ({ from, body }) => {
          peerClocks?.compare(from, body)
          const { revocations, bundles } = components.documents()
          return encode({
            revocations: revocations.slice(-MAX_DOCUMENTS),
            bundles: bundles.slice(0, MAX_DOCUMENTS),
          })
        }),
      )
    },
    async stop() {
      for (const cancel of cancels.splice(0)) cancel()
    },
    ...createKeyAnnouncer(components),
    async current(node, use, signal) {
      await checkIfDue(node)
      try {
        return peerKeys.current(node, use)
      } catch (error) {
        const code = errorCode(error)
        if (code !== 'keys/no-peer-key' && code !== 'keys/revoked') throw error
        logger.debug({ node, use, error: errorText(error) }, 'asking for a key')
      }
      const served = await fetch(node, signal)
      try {
        return peerKeys.current(node, use)
      } catch (error) {
        if (errorCode(error) === 'keys/identity-revoked') throw error
        // A node serves the keys that are current by its own clock.
        const key = served.map((bytes) => verifyKeyBundle(bytes, node).bundle).find((one) => one.use === use)
        throw key === undefined ? error : createClockSkewError(key)
      }
    },
    async fetch(node, signal) {
      await fetch(node, signal)
    },
  }
}

function createClockSkewError({ notBefore, expires }: KeyBundle): AskeeError {
  const [from, until] = [notBefore, expires].map((at) => new Date(at).toISOString().slice(0, 16))
  return new AskeeError(
    'keys/clock-skew',
    `the other computer's current key is valid from ${from}Z until ${until}Z`,
  )
}
