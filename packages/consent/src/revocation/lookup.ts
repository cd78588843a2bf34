import { type Clock, errorText, type Logger, type Milliseconds, type NodeId } from '@askee/core'
import type { ConsentClaims } from '../token/claims.ts'
import type { VerifiedConsent } from '../token/verify.ts'
import { verifyCertificate } from './certificate.ts'
import { FairSemaphore, LastLookupTimes } from './fair-semaphore.ts'
import type { RevocationStore } from './store.ts'

/** Source of revocation certificates that gossip did not deliver, normally the DHT. */
export interface RevocationSource {
  /** Returns unverified certificates that claim to revoke this token. */
  find(token: string, subject: NodeId): Promise<readonly string[]>
}

/** Looks up revocations of tokens in the DHT, because gossip misses nodes that were offline (CON-5). */
export interface RevocationLookup {
  /**
   * Looks up a token's revocation, at most once per `MIN_LOOKUP_INTERVAL_MS`, and adds it to the store if there is one. Never
   * throws. Resolves when the lookup ends, or at once if the token was looked up recently.
   */
  look(consent: VerifiedConsent): Promise<void>
}

export interface RevocationLookupComponents {
  readonly clock: Clock
  readonly book: RevocationStore
  readonly records: RevocationSource
  readonly logger: Logger
}

/** Minimum time between lookups of one token. A revocation that gossip missed can go unnoticed for this long. */
export const MIN_LOOKUP_INTERVAL_MS: Milliseconds = 5 * 60_000
/** Maximum concurrent lookups. Each makes two DHT queries. */
const MAX_CONCURRENT_LOOKUPS = 8

type Link = Pick<ConsentClaims, 'id' | 'issuer' | 'subject'>

export function createRevocationLookup({
  clock,
  book,
  records,
  logger,
}: RevocationLookupComponents): RevocationLookup {
  const looked = new LastLookupTimes()
  const semaphore = new FairSemaphore(MAX_CONCURRENT_LOOKUPS)
  const ask = async ({ id, issuer, subject }: Link): Promise<void> => {
    for (const text of await records.find(id, subject)) {
      // A record's owner controls its content. Accept only this issuer's certificates, and skip invalid ones.
      try {
        if (verifyCertificate(text).issuer !== issuer) continue
        if (book.take(text) === 'new')
          logger.info({ token: id }, 'a lookup found a revocation that gossip had missed')
      } catch (error) {
        logger.debug({ token: id, error: errorText(error) }, 'a revocation record is invalid')
      }
    }
  }
  return {
    async look(consent) {
      const now = clock.monotonic()
      const last = looked.at(consent)
      if (last !== undefined && now - last < MIN_LOOKUP_INTERVAL_MS) return
      // Known tokens take priority, because new ones cost an attacker nothing to create.
      const permit = semaphore.acquire(consent.subject, last === undefined ? 'new' : 'known')
      if (permit === undefined) return
      looked.note(consent, now)
      await permit
      try {
        for (const link of [consent, ...consent.ancestors]) {
          // A failed lookup must not skip the remaining ancestors.
          await ask(link).catch((error: unknown) =>
            logger.debug(
              { token: link.id, error: errorText(error) },
              'no record of a revocation could be read',
            ),
          )
        }
      } finally {
        semaphore.release()
      }
    },
  }
}
