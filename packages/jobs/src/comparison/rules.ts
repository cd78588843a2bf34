/**
 * The rules that the comparison of a program's output shares with that of a Python function's values, which must run in the
 * researcher's interpreter (`_difference.py`). A test gives both the same numbers, and fails if they disagree.
 */

/** Wide enough for rounding in single precision. */
export const RELATIVE_TOLERANCE = 1e-6
/** Cancellation leaves noise of this size where the exact result is 0. A smaller number, such as a p-value, is a result. */
export const MAX_NOISE = 1e-12
export const MIN_NOISE = 1e-18
/** Two numbers on opposite sides of 0 that are closer than this are noise beyond doubt. */
export const CERTAIN_NOISE = 1e-15
/** Makes glibc on x64 choose math functions without fused multiply-add. Versions before 2.33 use the longer names. */
export const WITHOUT_FMA = {
  GLIBC_TUNABLES: 'glibc.cpu.hwcaps=-FMA,-FMA4,-AVX2,-FMA_Usable,-FMA4_Usable,-AVX2_Usable',
}
