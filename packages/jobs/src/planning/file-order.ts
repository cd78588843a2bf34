/** A task's key covers the order of its files' times, and not the times, so that touching or copying a file rarely changes it. */
import { digestOf, utf8 } from '@askee/core'

interface TimedFile {
  readonly path: string
  readonly modified?: number | undefined
}

/**
 * Returns a function that identifies the order of a task's files. The result is empty if fewer than two have a time.
 * @param common the times of the files that all tasks have, by path
 */
export function createOrderIdentifier(
  common: ReadonlyMap<string, number>,
): (files: readonly TimedFile[]) => string {
  const times = sortDistinct(common.values())
  const commonOrder = digestOf(utf8(JSON.stringify([...common].map(([, time]) => rank(times, time)))))
  return (files) => {
    const own = files.flatMap(({ path, modified }) => (common.has(path) ? [] : (modified ?? [])))
    if (own.length + common.size < 2) return ''
    const ownTimes = sortDistinct(own)
    return JSON.stringify([commonOrder, own.map((time) => [rank(times, time), rank(ownTimes, time)])])
  }
}

function sortDistinct(times: Iterable<number>): number[] {
  return [...new Set(times)].sort((a, b) => a - b)
}

/** Returns the index of a time in a sorted list, or half an index if it lies between two. */
function rank(sorted: readonly number[], time: number): number {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((sorted[middle] as number) < time) low = middle + 1
    else high = middle
  }
  return sorted[low] === time ? low : low - 0.5
}
