/**
 * Tasks of a script are identified by the generation of Askee's code in the sandbox, not by that code's bytes, so that an update
 * keeps finished results: docs/internals/execution.md, "Generations".
 */
import type { RunRecordEntry } from '../results/record.ts'

/** The generation of the stand-ins. Raise it if a change can alter a finished result, or if the launcher changes. */
export const RUNTIME_GENERATION = 3
const FIRST_WITH_WIDE_INTEGERS = 3

export const NARROW_INTEGERS_REASON =
  "up to Askee 0.7.0, NumPy's integers and sys.maxsize had 32 bits in a task, so Python results may be wrong. This command computes them again"

/** The generation of a result that `askee results` has fetched is not known, so it counts as the first. */
export function predatesWideIntegers({ runtime = 1 }: RunRecordEntry): boolean {
  return runtime < FIRST_WITH_WIDE_INTEGERS
}
