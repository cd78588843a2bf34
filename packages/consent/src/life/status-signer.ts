import type { Clock, Milliseconds, NodeId, Random, Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import { consentError } from '../errors.ts'
import { signStatusKeyDelegation } from '../revocation/status-key.ts'
import { signStatusList } from '../revocation/status-list.ts'
import { STATUS_LIST_CAPACITY } from '../token/claims.ts'
import type { Consent } from './consents.ts'

const LIST_LIFETIME_MS = 24 * 3_600_000
/** A status list is signed again after this time, because consents for personal data are valid only with a recent list. */
const RESIGN_MS = 60_000
/** The owner's delegation to a status key is renewed after this time. */
const REDELEGATE_MS = 24 * 3_600_000

/**
 * A cached, signed status list. Its age is measured on the monotonic clock, so that a wall clock that is set back does not
 * keep it in the cache.
 */
interface CachedList {
  readonly text: string
  readonly at: Milliseconds
}

/** Signs the status list of this node's consents on demand, and caches it until something changes. */
export class StatusSigner {
  readonly #components: { readonly clock: Clock; readonly random: Random; readonly volunteer: Identity }
  readonly #uri: string
  /** Cached lists by signer. */
  readonly #lists = new Map<NodeId, CachedList>()
  #grant: { readonly key: NodeId; readonly text: string; readonly from: Timestamp } | null = null

  constructor(
    components: { readonly clock: Clock; readonly random: Random; readonly volunteer: Identity },
    uri: string,
  ) {
    this.#components = components
    this.#uri = uri
  }

  /**
   * Picks a free status list index at random, because sequential indexes would reveal the number of consents.
   * @throws AskeeError `consent/full`
   */
  freeIndex(consents: readonly Consent[]): number {
    const taken = new Set(consents.map(({ statusIndex }) => statusIndex))
    const free = Array.from({ length: STATUS_LIST_CAPACITY }, (_, i) => i).filter(
      (index) => !taken.has(index),
    )
    const index = free[this.#components.random.below(Math.max(1, free.length))]
    if (index === undefined) {
      throw consentError('consent/full', `all ${STATUS_LIST_CAPACITY} places of the status list are taken`)
    }
    return index
  }

  changed(): void {
    this.#lists.clear()
  }

  /** Returns the signed status list. @param key the delegated status key that signs; default: the owner's key */
  signed(consents: readonly Consent[], key?: Identity): string {
    const list = this.#list(consents, key ?? this.#components.volunteer)
    return key === undefined ? list : `${this.#granted(key.id)}~${list}`
  }

  #granted(key: NodeId): string {
    const { clock, volunteer } = this.#components
    const from = clock.now()
    // After a clock correction, the earlier delegation may be expired or not yet valid.
    const age = this.#grant?.key === key ? from - this.#grant.from : -1
    if (this.#grant === null || age < 0 || age >= REDELEGATE_MS) {
      this.#grant = { key, from, text: signStatusKeyDelegation(volunteer, key, this.#uri, from) }
    }
    return this.#grant.text
  }

  #list(consents: readonly Consent[], signer: Identity): string {
    const { clock } = this.#components
    const at = clock.monotonic()
    const cached = this.#lists.get(signer.id)
    if (cached !== undefined && at - cached.at < RESIGN_MS) return cached.text
    const statuses = new Map<number, 'invalid' | 'suspended'>()
    for (const { statusIndex, state } of consents) {
      if (statusIndex === null) continue
      if (state.phase === 'revoked') statuses.set(statusIndex, 'invalid')
      if (state.phase === 'suspended') statuses.set(statusIndex, 'suspended')
    }
    const text = signStatusList(signer, {
      uri: this.#uri,
      now: clock.now(),
      lifetime: LIST_LIFETIME_MS,
      entries: STATUS_LIST_CAPACITY,
      statuses,
    })
    this.#lists.set(signer.id, { text, at })
    return text
  }
}
