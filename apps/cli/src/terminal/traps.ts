import type { TrapCode } from '@askee/wasm'

const CRASHED = 'This is a bug in the program, or in how it handles this input.'

/** What a trap means for who wrote the task, and the option that helps. */
const MEANING: Readonly<Record<TrapCode, string>> = {
  'out-of-fuel': 'it ran out of fuel before it finished. Allow more work with --fuel.',
  'output-too-large': 'it exceeded the output limit. Allow more with --output-kb.',
  'stack-overflow':
    'its call stack grew too deep. --deep-stack allows eight times the depth, and askee run always does. If that is not enough, use a loop.',
  unreachable:
    'it stopped itself: a failed assertion, abort, a panic, an exit code other than 0, or no memory left (--memory-mb).',
  'memory-out-of-bounds': `it read or wrote outside of its memory. ${CRASHED} If it has large local variables in C or C++, link it with -Wl,--stack-first,-z,stack-size=8388608.`,
  'table-out-of-bounds': `it called a function that does not exist. ${CRASHED}`,
  'indirect-call-mismatch': `it called a function of the wrong type through a pointer. ${CRASHED}`,
  'divide-by-zero': `it divided an integer by zero. ${CRASHED}`,
  'integer-overflow': `a division had a result too large for its type. ${CRASHED}`,
  'invalid-conversion': `it converted NaN or an out-of-range float to an integer. ${CRASHED}`,
}

/** One line a trap, however many tasks ended in it. */
export function trapLines(traps: readonly (string | null)[]): string[] {
  const known = Object.entries(MEANING)
  return known.filter(([trap]) => traps.includes(trap)).map(([trap, text]) => `${trap}: ${text}`)
}
