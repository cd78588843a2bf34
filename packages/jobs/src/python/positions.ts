/**
 * Task names that say which items a task of a function has. `4` has the items from position 4 on. Any other name lists
 * runs, such as `0-2,x3,9`, where `x3` is three unused answers. `_client/positions.py` reads these names too.
 */

export const MAX_NAME_LENGTH = 32_768
const RUN = /^(?:x\d{1,7}|\d{1,8}(?:-\d{1,8})?)$/

/** An item's position in its job. Null stands for an answer that the job no longer uses. */
export type Position = number | null

export function isPositionsName(taskName: string): boolean {
  return taskName.split(',').every((run) => RUN.test(run))
}

/** Returns the name of a task, or null for a task that the job no longer uses. */
export function formatPositions(positions: readonly Position[]): string | null {
  if (positions.every((position) => position === null)) return null
  const [first = null] = positions
  if (first !== null && positions.every((position, offset) => position === first + offset))
    return String(first)
  const runs: Position[][] = []
  for (const position of positions) {
    const run = runs.at(-1)
    if (run !== undefined && areAdjacent(run.at(-1) ?? null, position)) run.push(position)
    else runs.push([position])
  }
  return runs.map(formatRun).join(',')
}

/** No position occurs twice, so a run cannot change its direction. */
function areAdjacent(a: Position, b: Position): boolean {
  return a === null || b === null ? a === b : Math.abs(a - b) === 1
}

function formatRun(run: readonly Position[]): string {
  if (run[0] === null) return `x${run.length}`
  return run.length === 1 ? String(run[0]) : `${run[0]}-${run.at(-1)}`
}

/**
 * Returns the position that each of a task's answers belongs to.
 * @param answerCount the number of answers, which a name that is a single number does not state
 */
export function parsePositions(taskName: string, answerCount: number): Position[] {
  if (/^\d+$/.test(taskName))
    return Array.from({ length: answerCount }, (_, offset) => Number(taskName) + offset)
  return taskName.split(',').flatMap(parseRun)
}

function parseRun(run: string): Position[] {
  if (run.startsWith('x')) return Array(Number(run.slice(1))).fill(null)
  const [first = 0, last = first] = run.split('-').map(Number)
  const step = Math.sign(last - first)
  return Array.from({ length: Math.abs(last - first) + 1 }, (_, offset) => first + offset * step)
}
