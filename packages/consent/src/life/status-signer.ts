import type { Milliseconds, NodeId, Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import { consentError } from '../errors.ts'
import { signStatusKeyDelegation } from '../revocation/status-key.ts'
import { signStatusList } from '../revocation/status-list.ts'
import { STATUS_LIST_CAPACITY } from '../token/claims.ts'
import type { ConsentIndex } from './consents.ts'
import type { ConsentRegistryComponents } from './registry.ts'

const LIST_LIFETIME_MS = 24 * 3_600_000
/** A status list is signed again after this time, because consents for personal data are valid only with a recent list. */
const RESIGN_MS = 60_000
/** The owner's delegation to a status key is renewed after this time. */
const REDELEGATE_MS = 24 * 3_600_000

/** Signs the status list of this node's consents on demand, and caches it until `invalidate` is called. */
export interface StatusSigner {
  /** Picks a free status list index, at random so that it does not reveal the number of consents. @throws `consent/full` */
  freeIndex(): number
  invalidate(): void
  /** Returns the signed status list. @param key the delegated status key that signs; default: the owner's key */
  sign(key?: Identity): string
}

export function createStatusSigner(
  { clock, random, volunteer }: ConsentRegistryComponents,
  consents: ConsentIndex,
  uri: string,
): StatusSigner {
  /** Cached lists by signer. Both clocks count: the monotonic one stands still in sleep, and the wall clock can be set back. */
  const lists = new Map<NodeId, { text: string; at: Milliseconds; signed: Timestamp }>()
  let delegation: { key: NodeId; text: string; from: Timestamp } | null = null

  function delegateTo(key: NodeId): string {
    const from = clock.now()
    // After a clock correction, the earlier delegation may be expired or not yet valid.
    const age = delegation?.key === key ? from - delegation.from : -1
    if (delegation === null || age < 0 || age >= REDELEGATE_MS) {
      delegation = { key, from, text: signStatusKeyDelegation(volunteer, key, uri, from) }
    }
    return delegation.text
  }

  function signList(signer: Identity): string {
    const at = clock.monotonic()
    const cached = lists.get(signer.id)
    if (cached !== undefined && Math.max(at - cached.at, clock.now() - cached.signed) < RESIGN_MS)
      return cached.text
    const statuses = new Map<number, 'invalid' | 'suspended'>()
    for (const { statusIndex, state } of consents.all()) {
      if (statusIndex === null) continue
      if (state.phase === 'revoked') statuses.set(statusIndex, 'invalid')
      if (state.phase === 'suspended') statuses.set(statusIndex, 'suspended')
    }
    const list = {
      uri,
      now: clock.now(),
      lifetime: LIST_LIFETIME_MS,
      entries: STATUS_LIST_CAPACITY,
      statuses,
    }
    const text = signStatusList(signer, list)
    lists.set(signer.id, { text, at, signed: list.now })
    return text
  }

  return {
    freeIndex() {
      const taken = new Set(consents.all().map(({ statusIndex }) => statusIndex))
      const free = [...Array(STATUS_LIST_CAPACITY).keys()].filter((index) => !taken.has(index))
      const index = free[random.below(Math.max(1, free.length))]
      if (index !== undefined) return index
      throw consentError('consent/full', `all ${STATUS_LIST_CAPACITY} places of the status list are taken`)
    },
    invalidate: () => lists.clear(),
    sign(key) {
      const list = signList(key ?? volunteer)
      return key === undefined ? list : `${delegateTo(key.id)}~${list}`
    },
  }
}
