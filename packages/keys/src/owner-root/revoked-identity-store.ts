import { decode, encode, errorText, type Logger, SerialQueue, type Startable, type Timers } from '@askee/core'
import { z } from 'zod'
import type { PeerKeyCache } from '../hierarchy/peer-keys.ts'
import type { KeyStore } from '../key-store/index.ts'
import { nodeIdFromPublicKey, publicKeyFromNodeId } from '../node-id.ts'
import { nodeIdSchema } from '../schemas.ts'
import { MAX_REVOKED_KNOWN_NODES } from './revoked-identity-set.ts'

export interface RevokedIdentityStoreComponents {
  readonly store: KeyStore
  readonly peerKeys: PeerKeyCache
  readonly timers: Timers
  readonly logger: Logger
}

/** The names of the two key store entries that list revoked identities: one for known nodes and one for unknown peers. */
export const REVOKED_IDENTITY_ENTRY_NAMES = { known: 'void-known', strangers: 'void-nodes' } as const
/** How many revoked identities of unknown peers are stored. At 60 bytes each they fit in one key store entry of 64 KiB. */
const MAX_STRANGERS = 1000
const MAX_BYTES = 65_536
/** Minimum interval between writes during a flood of revocations by unknown peers. */
const WRITE_PAUSE = 10_000
const strangersSchema = z.strictObject({ v: z.literal(1), nodes: z.array(nodeIdSchema).max(MAX_STRANGERS) })
/** The stored revoked identities of known nodes. They are stored as public keys, which take half the space of node IDs. */
const knownSchema = z.strictObject({
  v: z.literal(1),
  keys: z.array(z.instanceof(Uint8Array)).max(MAX_REVOKED_KNOWN_NODES),
})

/**
 * Persists revoked identities, so that a stolen identity is not trusted again after a restart. Revocations of known nodes are
 * written at once, and others within ten seconds. Start this service before any that receives keys or revocations from peers.
 */
export function createRevokedIdentityStore(components: RevokedIdentityStoreComponents): Startable {
  const { store, peerKeys, timers, logger } = components
  let areStrangersNew = false
  let knownWritten = ''
  let unsubscribe = (): void => {}
  let cancel: (() => void) | undefined
  const queue = new SerialQueue()

  const known = (): string => peerKeys.revokedIdentities.list('known').join(' ')
  const writeKnown = async (): Promise<void> => {
    const next = known()
    if (next === knownWritten) return
    const keys = peerKeys.revokedIdentities.list('known').map((node) => publicKeyFromNodeId(node))
    await store.replace(REVOKED_IDENTITY_ENTRY_NAMES.known, encode({ v: 1, keys }))
    knownWritten = next
  }
  const writeAll = async (): Promise<void> => {
    const areNew = areStrangersNew
    areStrangersNew = false
    const nodes = peerKeys.revokedIdentities.list('strangers').slice(-MAX_STRANGERS)
    try {
      // Write this first: a node promoted from the unknown tier must be stored here before it leaves that file.
      await writeKnown()
      if (areNew) await store.replace(REVOKED_IDENTITY_ENTRY_NAMES.strangers, encode({ v: 1, nodes }))
    } catch (error) {
      areStrangersNew ||= areNew
      throw error
    }
  }
  const enqueue = (work: () => Promise<void>): void => {
    queue.run(work).catch((error: unknown) => {
      logger.warn({ error: errorText(error) }, 'void identities could not be written to disk')
      pause()
    })
  }
  const pause = (): void => {
    cancel ??= timers.after(WRITE_PAUSE, () => {
      cancel = undefined
      flush()
    })
  }
  const flush = (): void => {
    if (!areStrangersNew && known() === knownWritten) return
    enqueue(writeAll)
    pause()
  }
  return {
    async start() {
      const written = await store.read(REVOKED_IDENTITY_ENTRY_NAMES.known)
      if (written !== undefined) {
        const { keys } = decode(written, knownSchema, MAX_BYTES)
        peerKeys.recallVoid(keys.map(nodeIdFromPublicKey), 'known')
        knownWritten = known()
      }
      const strangers = await store.read(REVOKED_IDENTITY_ENTRY_NAMES.strangers)
      if (strangers !== undefined) peerKeys.recallVoid(decode(strangers, strangersSchema, MAX_BYTES).nodes)
      unsubscribe = peerKeys.onVoid((node, use) => {
        const tier = use === 'signing' ? peerKeys.revokedIdentities.tierOf(node) : undefined
        if (tier === 'known') enqueue(writeKnown)
        if (tier !== 'strangers') return
        areStrangersNew = true
        if (cancel === undefined) flush()
      })
    },
    async stop() {
      unsubscribe()
      enqueue(writeAll)
      await queue.settled()
      cancel?.()
      cancel = undefined
    },
  }
}
