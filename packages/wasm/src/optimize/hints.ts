import { OP } from '../instrument/sequences.ts'
import { control, type Instruction, matches } from './instructions.ts'

/** `eq` and `ne` for f32 and f64, and the usual result of comparing a value with itself. */
const SELF_COMPARISONS: ReadonlyMap<number, boolean> = new Map([
  [0x5b, true],
  [0x5c, false],
  [0x61, true],
  [0x62, false],
])
const [FIRST_COMPARISON, LAST_COMPARISON] = [0x5b, 0x62]

/**
 * Hints that a program's own tests find no NaN. Each complex product in C has such a test, and the call behind it would make
 * the engine spill registers in the hot path.
 */
export function predictNaNTests(list: Instruction[]): Instruction[] {
  if (!list.some(({ opcode }) => opcode >= FIRST_COMPARISON && opcode <= LAST_COMPARISON)) return list
  return list.map((instruction, at) => {
    const { action } = instruction
    if (action === null || at < 3) return instruction
    const isLikely = SELF_COMPARISONS.get(list[at - 1]!.opcode)
    if (isLikely === undefined || action.kind !== 'br-if') return instruction
    const { opcode, immediate } = list[at - 3]!
    const isSameLocal =
      (opcode === OP.localGet || opcode === OP.localTee) && matches(list[at - 2], OP.localGet, immediate)
    return isSameLocal ? control({ ...action, isLikely }) : instruction
  })
}
