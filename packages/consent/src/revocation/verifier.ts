import { type Clock, errorText, type Logger, type Milliseconds, type NodeId } from '@askee/core'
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
const MAX_CACHED_LISTS = 4096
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
  const lists = new Lists(components)
  const { clock, revocations, lookup } = components
  return async (token, expected) => {
    const consent = verifyConsent(token, expected, clock.now())
    revocations?.check(consent)
    void lookup?.look(consent)
    for (const link of [consent, ...consent.ancestors]) {
      checkTokenStatus(link, await lists.of(link), clock.now())
    }
    // A revocation may have arrived while the lists were fetched.
    revocations?.check(consent)
    return consent
  }
}

interface CachedList {
  readonly list: StatusList | undefined
  /**
   * When the list was last fetched, on the monotonic clock, so that setting the wall clock back does not delay the next
   * fetch.
   */
  readonly asked: Milliseconds
}

class Lists {
  readonly #components: TokenVerifierComponents
  readonly #cache = new Map<string, CachedList>()
  readonly #semaphore = new FairSemaphore(MAX_FETCHES)
  /** Fetches in flight, shared by all tokens that name the same list. */
  readonly #inFlight = new Map<string, Promise<StatusList | undefined>>()

  constructor(components: TokenVerifierComponents) {
    this.#components = components
    components.onVoid?.((node, use) => {
      if (use === 'status') this.#invalidate(node)
    })
  }

  /** Marks a node's cached lists as stale, so that they are fetched again. The revocations in them still apply. */
  #invalidate(node: NodeId): void {
    for (const [key, { list }] of this.#cache) {
      if (list === undefined || key.split(' ')[1] !== node) continue
      this.#cache.set(key, { list: { ...list, issuedAt: 0 }, asked: Number.NEGATIVE_INFINITY })
    }
  }

  async of(claims: ConsentClaims): Promise<StatusList | undefined> {
    const { clock, statuses } = this.#components
    const key = `${claims.issuer} ${claims.subject} ${claims.status.list}`
    const cached = this.#cache.get(key)
    if (statuses === undefined || !needsNewStatusList(claims, cached?.list, clock.now())) return cached?.list
    if (cached !== undefined && clock.monotonic() - cached.asked < FETCH_PAUSE_MS) return cached.list
    const asking = this.#inFlight.get(key)
    if (asking !== undefined) return asking
    // As with lookups, a node that presents many tokens delays only itself.
    const permit = this.#semaphore.acquire(claims.subject, cached === undefined ? 'new' : 'known')
    if (permit === undefined) return cached?.list
    const asked = permit.then(() => this.#ask(key, statuses, claims))
    this.#inFlight.set(key, asked)
    return asked
  }

  async #ask(
    key: string,
    statuses: StatusListSource,
    claims: ConsentClaims,
  ): Promise<StatusList | undefined> {
    try {
      const list = await this.#fetch(key, statuses, claims)
      this.#cache.delete(key)
      this.#cache.set(key, { list, asked: this.#components.clock.monotonic() })
      if (this.#cache.size > MAX_CACHED_LISTS) this.#cache.delete(this.#cache.keys().next().value as string)
      return list
    } finally {
      this.#inFlight.delete(key)
      this.#semaphore.release()
    }
  }

  /** Fetches a status list and returns it, or the cached list if that is newer. */
  async #fetch(
    key: string,
    statuses: StatusListSource,
    claims: ConsentClaims,
  ): Promise<StatusList | undefined> {
    const { clock, logger } = this.#components
    const { list: uri } = claims.status
    const cached = (): StatusList | undefined => this.#cache.get(key)?.list
    try {
      const text = await statuses.fetch(uri, claims.subject)
      if (text === undefined) return cached()
      const list = verifyStatusList(text, { uri, issuer: claims.issuer }, clock.now())
      const before = cached()
      // A replayed older list must not undo a revocation.
      return before !== undefined && before.issuedAt > list.issuedAt ? before : list
    } catch (error) {
      logger?.debug({ uri, error: errorText(error) }, 'no status list of a consent')
      return cached()
    }
  }
}
