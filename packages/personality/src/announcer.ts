import {
  type Clock,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  RecordPublisher,
  type SignedRecord,
} from '@askee/core'
import { type PersonalityAnnouncement, signAnnouncement, verifyAnnouncement } from './announcement.ts'
import type { PersonalityGenesis } from './genesis.ts'

export interface PersonalityAnnouncerComponents {
  readonly mesh: Pick<Mesh, 'self' | 'getRecord' | 'putRecord'>
  readonly clock: Clock
  readonly logger: Logger
}

/** Publishes and looks up DHT records that map nodes to personalities. */
export interface PersonalityAnnouncer {
  /** Publishes this node's record, unless the last one has over half its lifetime left. Never throws; call it periodically. */
  announce(genesis: PersonalityGenesis): Promise<void>
  /**
   * Looks up a node's announcement.
   * @throws AskeeError `mesh/*`
   */
  find(node: NodeId): Promise<PersonalityAnnouncement | undefined>
}

const NAMESPACE = 'personality'
const NAME = 'genesis'
/** Lifetime of the DHT record. Once the record expires, the DHT holds no trace of an agent that is gone or has opted out. */
const LIFETIME: Milliseconds = 48 * 3_600_000
/** The delay between attempts to publish the record doubles, because each opens dozens of connections. */
const MIN_RETRY_DELAY: Milliseconds = 60_000
const MAX_RETRY_DELAY: Milliseconds = 3_600_000

export function createPersonalityAnnouncer(components: PersonalityAnnouncerComponents): PersonalityAnnouncer {
  const { mesh, clock, logger } = components
  const records = new RecordPublisher({ mesh, clock })
  let publishedUntil = 0
  let notBefore = Number.NEGATIVE_INFINITY
  let retryDelay = MIN_RETRY_DELAY

  const read = ({ owner, value }: SignedRecord): PersonalityAnnouncement | undefined => {
    try {
      const announcement = verifyAnnouncement(value)
      return announcement.node === owner ? announcement : undefined
    } catch {
      return undefined
    }
  }
  return {
    async announce(genesis) {
      const now = clock.now()
      if (clock.monotonic() < notBefore || publishedUntil - now > LIFETIME / 2) return
      notBefore = clock.monotonic() + retryDelay
      retryDelay = Math.min(2 * retryDelay, MAX_RETRY_DELAY)
      const value = signAnnouncement(genesis, mesh.self, null)
      const { personality, birth } = verifyAnnouncement(value)
      let expires = now + LIFETIME
      const suffices = (existing: SignedRecord): boolean => {
        const announced = read(existing)
        if (announced?.personality !== personality || announced.birth !== birth) return false
        if (existing.expires - now <= LIFETIME / 2) return false
        expires = existing.expires
        return true
      }
      try {
        const draft = { namespace: NAMESPACE, name: NAME, value, expires }
        await records.putNext(draft, { quorum: 1, suffices })
        publishedUntil = expires
        retryDelay = MIN_RETRY_DELAY
      } catch (error) {
        logger.debug({ error: errorText(error) }, 'the personality was not announced')
      }
    },
    async find(node) {
      const record = await mesh.getRecord({ namespace: NAMESPACE, owner: node, name: NAME })
      return record === undefined ? undefined : read(record)
    },
  }
}
