/**
 * The checker for `factors`, which needs one division instead of millions. It applies only to composite numbers.
 * Input: u32 length of the task's input, the task's input, the answer. Output: `right` or `wrong`.
 */
import { Reader, writeText } from './kit'

/** Digits of the largest u64. */
const MAX_DIGITS = 20

export function run(): void {
  const input = new Reader()
  input.u32()
  const number = input.u64()
  writeText(input.remaining <= MAX_DIGITS && isFactor(number, input.text()) ? 'right' : 'wrong')
}

function isFactor(number: u64, answer: string): bool {
  const factor = U64.parseInt(answer)
  // Accept only the canonical form, not `07` or `7 of course`.
  return factor > 1 && factor < number && number % factor == 0 && factor.toString() == answer
}
