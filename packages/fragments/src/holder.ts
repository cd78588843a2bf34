import { AskeeError, type Clock, type Mesh, type Startable, type Timers } from '@askee/core'
import { verifyFragment } from './document.ts'
import { FragmentStore } from './fragment-store.ts'
import {
  FRAGMENT_LOOKUP_PROTOCOL,
  FRAGMENT_LOOKUP_PROTOCOL_LIMITS,
  FRAGMENT_STORAGE_PROTOCOL,
  FRAGMENT_STORAGE_PROTOCOL_LIMITS,
} from './protocol.ts'

export interface FragmentHolderComponents {
  readonly mesh: Pick<Mesh, 'handle'>
  readonly clock: Clock
  readonly timers: Timers
  /** Whether the user allows storing fragments for others. Called for each request. */
  readonly mayKeep: () => boolean
}

/** Stores other nodes' fragments in memory until they expire. */
export interface FragmentHolder extends Startable {
  holds(): { readonly count: number; readonly bytes: number }
  /** Erases all fragments, for when the user withdraws permission. */
  clear(): void
}

export function createFragmentHolder(components: FragmentHolderComponents): FragmentHolder {
  const { mesh, clock, timers, mayKeep } = components
  const store = new FragmentStore()
  let cancelExpiry = (): void => {}
  const unregister: (() => void)[] = []

  const expire = (): void => {
    cancelExpiry()
    const now = clock.monotonic()
    const next = store.expire(now)
    cancelExpiry = next === undefined ? () => {} : timers.after(next - now, expire)
  }
  return {
    holds: () => ({ count: store.count, bytes: store.bytes }),
    clear() {
      store.clear()
      expire()
    },
    async start() {
      unregister.push(
        mesh.handle(FRAGMENT_STORAGE_PROTOCOL, FRAGMENT_STORAGE_PROTOCOL_LIMITS, async ({ from, body }) => {
          if (!mayKeep()) throw new AskeeError('fragments/declined', 'this machine keeps nothing for others')
          const fragment = verifyFragment(body)
          if (fragment.node !== from) {
            const message = `expected a fragment of ${from}, received one of another node`
            throw new AskeeError('fragments/foreign', message)
          }
          store.keep(fragment, clock.monotonic())
          expire()
          return new Uint8Array(0)
        }),
        mesh.handle(
          FRAGMENT_LOOKUP_PROTOCOL,
          FRAGMENT_LOOKUP_PROTOCOL_LIMITS,
          async ({ body }) => store.find(body, clock.monotonic()) ?? new Uint8Array(0),
        ),
      )
    },
    async stop() {
      for (const end of unregister.splice(0)) end()
      store.clear()
      cancelExpiry()
    },
  }
}
