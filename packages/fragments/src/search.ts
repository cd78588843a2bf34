import type { Milliseconds, NodeId, Timers } from '@askee/core'
import type { Fragment } from './document.ts'

/** Who has not answered by then is not waited for alone: the next one is asked too. */
const PATIENCE: Milliseconds = 300

export interface Search {
  /** Those who may have it, the likeliest first. */
  readonly candidates: readonly NodeId[]
  /** How many are asked at once. */
  readonly width: number
  /** `first`: the first good answer will do, as it never changes. `newest`: those asked beside it are heard too. */
  readonly wanted: 'first' | 'newest'
  /** A fragment that was checked; undefined for everything else, refusals, silence and lies alike. */
  readonly ask: (node: NodeId) => Promise<Fragment | undefined>
}

/** Asks until somebody has it: one honest answer is enough, whatever the others say. */
export function search(
  { candidates, width, wanted, ask }: Search,
  timers: Timers,
): Promise<Fragment | undefined> {
  const { promise, resolve } = Promise.withResolvers<Fragment | undefined>()
  const queue = [...candidates]
  let best: Fragment | undefined
  let asked = 0
  let isOver = false
  let cancelPatience = (): void => {}

  const end = (): void => {
    isOver = true
    cancelPatience()
    resolve(best)
  }
  const askNext = (): void => {
    const node = queue.shift()
    if (node === undefined || isOver) return
    asked += 1
    const answered = (found?: Fragment): void => {
      asked -= 1
      if (found !== undefined && found.at > (best?.at ?? -1)) best = found
      if (best === undefined) askNext()
      if (asked === 0 || (best !== undefined && wanted === 'first')) end()
    }
    ask(node).then(answered, () => answered())
  }
  const askMore = (): void => {
    for (let i = 0; i < width; i += 1) askNext()
    cancelPatience = timers.after(PATIENCE, () => (best === undefined ? askMore() : end()))
  }
  askMore()
  if (asked === 0) end()
  return promise
}
