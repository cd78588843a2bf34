import { AskeeError, type Clock, type Mesh, type Startable, type Timers } from '@askee/core'
import { verifyFragment } from './document.ts'
import { FragmentStore } from './fragment-store.ts'
import type { FragmentProject } from './project-quota.ts'
import { ProjectFragmentStore } from './project-store.ts'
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
  /** A project stores its volunteers' core fragments in a space of their own, whatever `mayKeep` returns. */
  readonly project?: FragmentProject
}

/** Stores other nodes' fragments in memory until they expire. */
export interface FragmentHolder extends Startable {
  holds(): { readonly count: number; readonly bytes: number }
  /** Erases all fragments, for when the user withdraws permission. */
  clear(): void
  /** Erases the fragments that `mayKeep` and `project` no longer allow. */
  enforcePermission(): void
}

export function createFragmentHolder(components: FragmentHolderComponents): FragmentHolder {
  const { mesh, clock, timers, mayKeep, project } = components
  const store = new FragmentStore()
  const volunteers = new ProjectFragmentStore()
  let cancelExpiry = (): void => {}
  const unregister: (() => void)[] = []

  const expire = (): void => {
    cancelExpiry()
    const now = clock.monotonic()
    const next = Math.min(...[store, volunteers].map((one) => one.expire(now) ?? Number.POSITIVE_INFINITY))
    cancelExpiry = Number.isFinite(next) ? timers.after(next - now, expire) : () => {}
  }
  const clear = (): void => {
    store.clear()
    volunteers.clear()
    expire()
  }
  return {
    holds: () => ({ count: store.count + volunteers.count, bytes: store.bytes + volunteers.bytes }),
    clear,
    enforcePermission() {
      if (!mayKeep()) store.clear()
      if (!project?.admits()) volunteers.clear()
    },
    async start() {
      unregister.push(
        mesh.handle(FRAGMENT_STORAGE_PROTOCOL, FRAGMENT_STORAGE_PROTOCOL_LIMITS, async ({ from, body }) => {
          const isVolunteer = project?.admits(from) === true
          if (!isVolunteer && !mayKeep())
            throw new AskeeError('fragments/declined', 'this computer keeps nothing for others')
          const fragment = verifyFragment(body)
          if (fragment.node !== from) {
            const message = `expected a fragment of ${from}, received one of another computer`
            throw new AskeeError('fragments/foreign', message)
          }
          if (isVolunteer && fragment.kind === 'core') volunteers.keep(fragment, clock.monotonic(), project)
          else if (mayKeep()) store.keep(fragment, clock.monotonic())
          else throw new AskeeError('fragments/declined', 'this project keeps only core fragments')
          expire()
          return new Uint8Array(0)
        }),
        mesh.handle(
          FRAGMENT_LOOKUP_PROTOCOL,
          FRAGMENT_LOOKUP_PROTOCOL_LIMITS,
          async ({ body }) =>
            volunteers.find(body, clock.monotonic()) ??
            store.find(body, clock.monotonic()) ??
            new Uint8Array(0),
        ),
      )
    },
    async stop() {
      for (const end of unregister.splice(0)) end()
      clear()
    },
  }
}
