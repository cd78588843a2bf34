/**
 * Reads the task names of `_client/positions.py`, which say which items a task of a function has. `4` has the
 * items from position 4 on. Any other name lists runs, such as `0-2,x3,9`, where `x3` is three unused answers.
 */

const RUN = /^(?:x\d{1,7}|\d{1,8}(?:-\d{1,8})?)$/

/** An item's position in its job. Null stands for an answer that the job no longer uses. */
type Position = number | null

export function isPositionsName(taskName: string): boolean {
  return taskName.split(',').every((run) => RUN.test(run))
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
