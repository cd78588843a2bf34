import {
  AskeeError,
  type AuditSink,
  decode,
  encode,
  errorText,
  type Logger,
  type NodeId,
  type Random,
  SerialQueue,
  type Startable,
  type Timers,
} from '@askee/core'
import { z } from 'zod'
import type { KeyAnnouncer } from '../hierarchy/key-ring.ts'
import type { PeerKeyCache } from '../hierarchy/peer-keys.ts'
import type { KeyStore } from '../key-store/index.ts'
import {
  type IdentityRevocation,
  MAX_IDENTITY_REVOCATION_BYTES,
  verifyIdentityRevocation,
} from './documents.ts'
import { MAX_LOCAL_REVOCATIONS } from './revoked-identity-set.ts'

export interface RevocationPublisherComponents {
  readonly store: KeyStore
  readonly peerKeys: PeerKeyCache
  readonly announcer: KeyAnnouncer
  /** Receives an audit event for each revocation, once the revocation is stored. */
  readonly audit?: AuditSink
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
}

/** Stores and rebroadcasts the identity revocations that the local user signed with an owner root after losing a machine. */
export interface RevocationPublisher extends Startable {
  /**
   * Applies, announces and stores an identity revocation. Resolves when the revocation and its audit event are on disk.
   * @throws AskeeError `keys/not-written` if the revocation took effect but could not be stored (the write is retried later),
   *   `keys/not-adopted`, `keys/revocation-forged`, `codec/*`, `signature/*`
   */
  publish(document: Uint8Array): Promise<IdentityRevocation>
}

/** The key store name of the published revocations. */
export const PUBLISHED_REVOCATIONS_ENTRY_NAME = 'identity-voids'
/** Milliseconds between two broadcasts of the same identity revocation. */
const REBROADCAST_INTERVAL = 3_600_000
/** How many stored revocations are announced at startup. Gossip allows a burst of 20, and the node's own keys take eight. */
const INITIAL_ANNOUNCEMENTS = 8
const SIGNATURE_BYTES = 256
const storedSchema = z.array(z.instanceof(Uint8Array)).max(MAX_LOCAL_REVOCATIONS)

export function createRevocationPublisher(components: RevocationPublisherComponents): RevocationPublisher {
  const { store, peerKeys, announcer, audit, timers, random, logger } = components
  let published: readonly { readonly node: NodeId; readonly document: Uint8Array }[] = []
  let cancel = (): void => {}
  const queue = new SerialQueue()

  /** Appends a node's revocation, replacing any earlier one, and keeps the newest `MAX_LOCAL_REVOCATIONS`. */
  const append = (node: NodeId, document: Uint8Array): void => {
    const others = published.filter((one) => one.node !== node)
    published = [...others, { node, document }].slice(-MAX_LOCAL_REVOCATIONS)
  }
  const announce = (document: Uint8Array): void => {
    announcer.announce('void', document).catch((error: unknown) => {
      logger.warn({ error: errorText(error) }, 'a void identity could not be announced')
    })
  }
  // Each revocation has a slot in the interval. The first slot is random, so that short-lived agents eventually announce all.
  let slot = 0
  /** Announces the revocation at the current position in `published`, then moves on. Returns false if there was none. */
  const announceNext = (): boolean => {
    const next = published[slot]
    slot = (slot + 1) % MAX_LOCAL_REVOCATIONS
    if (next !== undefined) announce(next.document)
    return next !== undefined
  }
  // The last stored list. A revocation that could not be stored still applies, and the write is retried.
  let written = published
  const unaudited = new Map<NodeId, IdentityRevocation>()
  const write = async (): Promise<void> => {
    if (written !== published) {
      const next = published
      await store.replace(PUBLISHED_REVOCATIONS_ENTRY_NAME, encode(next.map(({ document }) => document)))
      written = next
    }
    for (const { node, root, reason } of unaudited.values()) {
      const content = { node, root, reason }
      await audit?.append({ action: 'key.identity-voided', subject: 'system', outcome: 'done', content })
      unaudited.delete(node)
    }
  }
  return {
    async start() {
      const bytes = await store.read(PUBLISHED_REVOCATIONS_ENTRY_NAME)
      const maxBytes = MAX_LOCAL_REVOCATIONS * (MAX_IDENTITY_REVOCATION_BYTES + SIGNATURE_BYTES)
      for (const document of bytes === undefined ? [] : decode(bytes, storedSchema, maxBytes)) {
        append(verifyIdentityRevocation(document).node, document)
      }
      written = published
      // They were validated on arrival. Skip the time check, so that a clock set back neither blocks startup nor undoes them.
      const nodes = published.map(({ node }) => node)
      peerKeys.recallVoid(nodes, 'told')
      slot = (random.bytes(1)[0] as number) % MAX_LOCAL_REVOCATIONS
      for (let left = INITIAL_ANNOUNCEMENTS, at = 0; left > 0 && at < MAX_LOCAL_REVOCATIONS; at += 1) {
        if (announceNext()) left -= 1
      }
      cancel = timers.every(REBROADCAST_INTERVAL / MAX_LOCAL_REVOCATIONS, () => {
        announceNext()
        queue.run(write).catch((error: unknown) => {
          logger.warn({ error: errorText(error) }, 'a void identity could not be written to disk')
        })
      })
    },
    async stop() {
      cancel()
      await queue.settled()
    },
    publish: (document) =>
      queue.run(async () => {
        const found = verifyIdentityRevocation(document)
        peerKeys.acceptVoid(document, 'person')
        announce(document)
        append(found.node, document)
        unaudited.set(found.node, found)
        await write().catch((cause: unknown) => {
          throw notWritten(found.node, cause)
        })
        return found
      }),
  }
}

function notWritten(node: NodeId, cause: unknown): AskeeError {
  return new AskeeError(
    'keys/not-written',
    `${node} is void here and the mesh was told. Saving this to disk failed: ${errorText(cause)}. Free some disk space. The agent retries every few minutes while it runs. Publish it again to see whether it was saved.`,
    { node },
    { cause },
  )
}
