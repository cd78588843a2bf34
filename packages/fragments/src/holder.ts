import { AskeeError, type Clock, type Mesh, type Startable, type Timers } from '@askee/core'
import { verifyFragment } from './document.ts'
import { Holdings } from './holdings.ts'
import { FIND, FIND_LIMITS, KEEP, KEEP_LIMITS } from './protocol.ts'

export interface FragmentHolderComponents {
  readonly mesh: Pick<Mesh, 'handle'>
  readonly clock: Clock
  readonly timers: Timers
  /** Whether this machine's owner agrees to keep anything for others; asked each time. */
  readonly mayKeep: () => boolean
}

/** Keeps fragments of others: in memory alone, for their lifetime. */
export interface FragmentHolder extends Startable {
  /** What is kept now. */
  holds(): { readonly count: number; readonly bytes: number }
  /** Erases everything at once: the owner does not agree any more. */
  clear(): void
}

export function createFragmentHolder(components: FragmentHolderComponents): FragmentHolder {
  const { mesh, clock, timers, mayKeep } = components
  const holdings = new Holdings()
  let cancelExpiry = (): void => {}
  let ends: readonly (() => void)[] = []

  const expire = (): void => {
    cancelExpiry()
    const now = clock.monotonic()
    const next = holdings.expire(now)
    cancelExpiry = next === undefined ? () => {} : timers.after(next - now, expire)
  }
  return {
    holds: () => ({ count: holdings.count, bytes: holdings.bytes }),
    clear() {
      holdings.clear()
      expire()
    },
    async start() {
      ends = [
        mesh.handle(KEEP, KEEP_LIMITS, async ({ from, body }) => {
          if (!mayKeep()) throw new AskeeError('fragments/declined', 'this machine keeps nothing for others')
          const fragment = verifyFragment(body)
          if (fragment.node !== from) {
            throw new AskeeError(
              'fragments/foreign',
              `expected a fragment of ${from}, received one of another node`,
            )
          }
          holdings.keep(fragment, clock.monotonic())
          expire()
          return new Uint8Array(0)
        }),
        mesh.handle(
          FIND,
          FIND_LIMITS,
          async ({ body }) => holdings.find(body, clock.monotonic()) ?? new Uint8Array(0),
        ),
      ]
    },
    async stop() {
      for (const end of ends) end()
      ends = []
      holdings.clear()
      cancelExpiry()
    },
  }
}
