import {
  BoundedMap,
  type Clock,
  errorText,
  type Logger,
  type Milliseconds,
  type NodeId,
  type Timers,
} from '@askee/core'
import type { ConsentClaims } from '../token/claims.ts'
import type { VerifiedConsent } from '../token/verify.ts'
import { verifyCertificate } from './certificate.ts'
import { FairSemaphore } from './fair-semaphore.ts'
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
const MIN_LOOKUP_INTERVAL_MS: Milliseconds = 5 * 60_000
/** Maximum concurrent lookups. Each makes two DHT queries. */
const MAX_CONCURRENT_LOOKUPS = 8
/** For how many nodes the times of past lookups are remembered. The tokens of a forgotten node are simply looked up again. */
const MAX_NODES = 32_768
const MAX_TOKENS_OF_NODE = 64

/** Background lookups: a burst, and then one per interval, which is 100 in `MIN_LOOKUP_INTERVAL_MS`. */
const PACE = { burst: 32, interval: 3000 }

/**
 * Limits the rate of a source's lookups, each of which contacts dozens of nodes. In a large project, tokens then take turns.
 * Gossip and the direct request, which deliver a revocation first, are not affected.
 * @param signal returns the signal that cancels waiting lookups
 */
export function paceRevocationSource(
  source: RevocationSource,
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
  signal: () => AbortSignal,
): RevocationSource {
  let lastTurn = Number.NEGATIVE_INFINITY
  return {
    async find(token, subject) {
      const now = clock.monotonic()
      lastTurn = Math.max(lastTurn, now - PACE.burst * PACE.interval) + PACE.interval
      if (lastTurn > now) await timers.sleep(lastTurn - now, signal())
      return source.find(token, subject)
    },
  }
}

export function createRevocationLookup(components: RevocationLookupComponents): RevocationLookup {
  const { clock, book: store, records, logger } = components
  /** Monotonic time of each token's last lookup. Each node has its own quota and cannot evict another node's entries. */
  const lookupTimes = new BoundedMap<NodeId, Map<string, Milliseconds>>(MAX_NODES)
  const semaphore = new FairSemaphore(MAX_CONCURRENT_LOOKUPS)
  const lookUp = async ({ id, issuer, subject }: ConsentClaims): Promise<void> => {
    for (const text of await records.find(id, subject)) {
      // A record's owner controls its content. Accept only this issuer's certificates, and skip invalid ones.
      try {
        if (verifyCertificate(text).issuer !== issuer) continue
        if (store.take(text) === 'new')
          logger.info({ token: id }, 'a lookup found a revocation that gossip had missed')
      } catch (error) {
        logger.debug({ token: id, error: errorText(error) }, 'a DHT entry of a revocation is invalid')
      }
    }
  }
  return {
    async look(consent) {
      const now = clock.monotonic()
      const times = lookupTimes.get(consent.subject) ?? new BoundedMap(MAX_TOKENS_OF_NODE)
      // Issuers choose token ids, so an id is unique only for one issuer.
      const key = `${consent.issuer} ${consent.id}`
      const last = times.get(key)
      if (last !== undefined && now - last < MIN_LOOKUP_INTERVAL_MS) return
      // Known tokens have their own queue, because new ones cost an attacker nothing to create.
      const permit = semaphore.acquire(consent.subject, last !== undefined)
      if (permit === undefined) return
      // A token is queued only once, however long it waits.
      lookupTimes.set(consent.subject, times.set(key, Number.POSITIVE_INFINITY))
      await permit
      times.set(key, clock.monotonic())
      try {
        for (const link of [consent, ...consent.ancestors]) {
          // A failed lookup must not skip the remaining ancestors.
          await lookUp(link).catch((error: unknown) => {
            const fields = { token: link.id, error: errorText(error) }
            logger.debug(fields, 'no DHT entry of a revocation could be read')
          })
        }
      } finally {
        semaphore.release(last !== undefined)
      }
    },
  }
}
