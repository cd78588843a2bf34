/** A job's tasks in order, divided into squares of `size` tasks. Only the last square may hold fewer. */
export interface TaskSquares<State extends string> {
  readonly size: number
  /** For each square, how many of its tasks are in each state. */
  readonly squares: Partial<Record<State, number>>[]
}

/**
 * Divides tasks into at most `maxSquares` squares of a round size.
 * @param runs consecutive tasks with the same state, as `[state, count]`
 */
export function divideIntoSquares<State extends string>(
  runs: readonly (readonly [State, number])[],
  maxSquares: number,
): TaskSquares<State> {
  const tasks = runs.reduce((sum, [, count]) => sum + count, 0)
  let size = 1
  for (let step = 0; size * maxSquares < tasks; step++) size *= step % 3 === 1 ? 2.5 : 2
  const squares: Partial<Record<State, number>>[] = []
  let square: Partial<Record<State, number>> = {}
  let position = 0
  for (const [state, count] of runs) {
    for (const end = position + count; position < end;) {
      if (position % size === 0) {
        square = {}
        squares.push(square)
      }
      const part = Math.min(end - position, size - (position % size))
      square[state] = (square[state] ?? 0) + part
      position += part
    }
  }
  return { size, squares }
}
