import { AskeeError, type Milliseconds, toHex } from '@askee/core'
import { type Fragment, fragmentDhtKey } from './document.ts'
import { FRAGMENT_KINDS } from './kinds.ts'
import { type FragmentProject, MAX_PROJECT_FRAGMENT_BYTES, ProjectQuota } from './project-quota.ts'

/** A project's copy of each volunteer's core fragment, in memory. All times come from a monotonic clock. */
export class ProjectFragmentStore {
  /** In the order of expiry, because all entries have the same lifetime. */
  readonly #entries = new Map<string, { readonly fragment: Fragment; readonly until: Milliseconds }>()
  readonly #quota = new ProjectQuota(MAX_PROJECT_FRAGMENT_BYTES)

  get count(): number {
    return this.#entries.size
  }

  get bytes(): number {
    return this.#quota.bytes
  }

  /** @throws AskeeError `fragments/stale`, `fragments/full` */
  keep(fragment: Fragment, now: Milliseconds, project: FragmentProject): void {
    this.expire(now)
    const key = toHex(fragmentDhtKey(fragment.owner, 'core'))
    if ((this.#entries.get(key)?.fragment.at ?? -1) >= fragment.at)
      throw new AskeeError('fragments/stale', 'this computer already holds the same or a newer fragment')
    const charge = { sender: fragment.node, bytes: fragment.bytes.byteLength }
    const replaced = this.#quota.keysOf(charge.sender)
    for (const evicted of [...this.#quota.plan(key, charge, project, replaced), key]) this.#drop(evicted)
    this.#entries.set(key, { fragment, until: now + FRAGMENT_KINDS.core.lifetime })
    this.#quota.add(key, charge)
  }

  find(address: Uint8Array, now: Milliseconds): Uint8Array | undefined {
    const entry = this.#entries.get(toHex(address))
    return entry !== undefined && entry.until > now ? entry.fragment.bytes : undefined
  }

  /** Erases expired fragments. Returns the next expiry time, or undefined if the store is empty. */
  expire(now: Milliseconds): Milliseconds | undefined {
    for (const [key, { until }] of this.#entries) {
      if (until > now) return until
      this.#drop(key)
    }
    return undefined
  }

  clear(): void {
    this.expire(Number.POSITIVE_INFINITY)
  }

  #drop(key: string): void {
    this.#entries.delete(key)
    this.#quota.delete(key)
  }
}
