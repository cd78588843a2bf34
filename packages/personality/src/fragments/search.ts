import type { Milliseconds, NodeId, Timers } from '@askee/core'
import type { Fragment } from './document.ts'

/** How long to wait for responses before querying further nodes as well. */
const HEDGE_DELAY: Milliseconds = 300

export interface FragmentSearchOptions {
  /** Nodes that may have the fragment, most likely first. */
  readonly candidates: readonly NodeId[]
  readonly width: number
  /**
   * Which valid response the search returns: the `first` to arrive, which suits fragments that never change, or the `newest`
   * among the nodes that were queried together.
   */
  readonly wanted: 'first' | 'newest'
  /** Queries one node. Returns undefined unless it responds with a valid fragment. */
  readonly ask: (node: NodeId) => Promise<Fragment | undefined>
}

/** Queries the candidate nodes in parallel batches until one returns a valid fragment. */
export function searchForFragment(
  { candidates, width, wanted, ask }: FragmentSearchOptions,
  timers: Timers,
): Promise<Fragment | undefined> {
  const { promise, resolve } = Promise.withResolvers<Fragment | undefined>()
  const queue = [...candidates]
  let best: Fragment | undefined
  let pending = 0
  let isDone = false
  let cancelHedge = (): void => {}

  const end = (): void => {
    isDone = true
    cancelHedge()
    resolve(best)
  }
  const queryNext = (): void => {
    const node = queue.shift()
    if (node === undefined || isDone) return
    pending += 1
    const onResponse = (found?: Fragment): void => {
      pending -= 1
      if (found !== undefined && found.at > (best?.at ?? -1)) best = found
      if (best === undefined) queryNext()
      if (pending === 0 || (best !== undefined && wanted === 'first')) end()
    }
    ask(node).then(onResponse, () => onResponse())
  }
  const queryBatch = (): void => {
    for (let i = 0; i < width; i += 1) queryNext()
    cancelHedge = timers.after(HEDGE_DELAY, () => (best === undefined ? queryBatch() : end()))
  }
  queryBatch()
  if (pending === 0) end()
  return promise
}
