import { BoundedMap, type Clock, errorText, type Logger, type Milliseconds, type NodeId } from '@askee/core'
import type { TokenVerifier } from '../gate.ts'
import type { ConsentClaims } from '../token/claims.ts'
import { verifyConsent } from '../token/verify.ts'
import { FairSemaphore } from './fair-semaphore.ts'
import { checkTokenStatus, needsNewStatusList } from './freshness.ts'
import type { RevocationLookup } from './lookup.ts'
import { type StatusList, verifyStatusList } from './status-list.ts'
import type { RevocationStore } from './store.ts'

/** Where status lists are fetched from: the volunteer's node, or the DHT. */
export interface StatusListSource {
  /** Returns the newest signed status list at `uri`, or undefined if it is not found. */
  fetch(uri: string, subject: NodeId): Promise<string | undefined>
}

export interface TokenVerifierComponents {
  readonly clock: Clock
  readonly revocations?: RevocationStore
  readonly statuses?: StatusListSource
  /** Looks up revocations in the background. Once one is found, listeners are notified and the token no longer verifies. */
  readonly lookup?: RevocationLookup
  /** Subscribes to key revocations, so that status lists signed by a revoked status key are no longer trusted. */
  readonly onVoid?: (listener: (node: NodeId, use: string) => void) => void
  readonly logger?: Logger
}

/** Size of the LRU cache of status lists. */
const MAX_CACHED_LISTS = 32_768
/** Maximum concurrent status list fetches. Each is a request, with a DHT query as fallback. */
const MAX_FETCHES = 16
/** Minimum time between two fetches of one list. */
const FETCH_PAUSE_MS = 10_000

/**
 * Creates a verifier for the tokens that peers present. The verifier checks a token offline and against the known
 * revocations. Unless the token was recently confirmed as valid, the verifier also fetches the issuer's status list and
 * checks that.
 */
export function createTokenVerifier(components: TokenVerifierComponents): TokenVerifier {
  const getList = createStatusListCache(components)
  const { clock, revocations, lookup } = components
  return async (token, expected) => {
    const consent = verifyConsent(token, expected, clock.now())
    revocations?.check(consent)
    void lookup?.look(consent)
    for (const link of [consent, ...consent.ancestors]) {
      checkTokenStatus(link, await getList(link), clock.now())
    }
    // A revocation may have arrived while the lists were fetched.
    revocations?.check(consent)
    return consent
  }
}

interface CachedList {
  list: StatusList | undefined
  /** Time of the last fetch, on the monotonic clock, so that setting the wall clock back does not delay the next one. */
  fetchedAt: Milliseconds
}

/** Returns a function that gets the newest known status list of a token, and fetches one if that is due. */
function createStatusListCache(components: TokenVerifierComponents) {
  const { clock, statuses, logger } = components
  const cache = new BoundedMap<string, CachedList>(MAX_CACHED_LISTS)
  const semaphore = new FairSemaphore(MAX_FETCHES)
  /** Fetches in flight, shared by all tokens that name the same list. */
  const inFlight = new Map<string, Promise<StatusList | undefined>>()

  components.onVoid?.((node, use) => {
    if (use !== 'status') return
    // Mark the node's lists as stale, so that they are fetched again. The revocations in them still apply.
    for (const [key, entry] of cache) {
      if (entry.list === undefined || key.split(' ')[1] !== node) continue
      entry.list = { ...entry.list, issuedAt: 0 }
      entry.fetchedAt = Number.NEGATIVE_INFINITY
    }
  })

  /** Fetches a status list and returns it, or the cached list if that is newer. */
  async function fetchList(key: string, claims: ConsentClaims): Promise<StatusList | undefined> {
    const uri = claims.status.list
    try {
      const text = await statuses?.fetch(uri, claims.subject)
      const cached = cache.get(key)?.list
      if (text === undefined) return cached
      const list = verifyStatusList(text, { uri, issuer: claims.issuer }, clock.now())
      // A replayed older list must not undo a revocation.
      return cached !== undefined && cached.issuedAt > list.issuedAt ? cached : list
    } catch (error) {
      logger?.debug({ uri, error: errorText(error) }, 'no status list of a consent')
      return cache.get(key)?.list
    }
  }

  async function refresh(key: string, claims: ConsentClaims): Promise<StatusList | undefined> {
    try {
      const list = await fetchList(key, claims)
      cache.set(key, { list, fetchedAt: clock.monotonic() })
      return list
    } finally {
      inFlight.delete(key)
    }
  }

  return async (claims: ConsentClaims): Promise<StatusList | undefined> => {
    const key = `${claims.issuer} ${claims.subject} ${claims.status.list}`
    const cached = cache.get(key)
    if (statuses === undefined || !needsNewStatusList(claims, cached?.list, clock.now())) return cached?.list
    if (cached !== undefined && clock.monotonic() - cached.fetchedAt < FETCH_PAUSE_MS) return cached.list
    if (inFlight.has(key)) return inFlight.get(key)
    // As with lookups, a node that presents many tokens delays only itself.
    const permit = semaphore.acquire(claims.subject, cached !== undefined)
    if (permit === undefined) return cached?.list
    const fetching = permit
      .then(() => refresh(key, claims))
      .finally(() => semaphore.release(cached !== undefined))
    inFlight.set(key, fetching)
    return fetching
  }
}
