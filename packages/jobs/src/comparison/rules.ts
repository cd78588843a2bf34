/** The rules of the comparison with a native run, for the output of programs and for the values of Python functions. */

export const SAMPLING = {
  /** The sampled tasks, as fractions of the job. Overflows are likeliest at an end of a sweep. */
  positions: [0, 1, 0.5],
  /** Of calls that arrive in groups, the groups whose number is a power of this are sampled. */
  groupFactor: 4,
} as const

/** By the bytes of a float: the relative tolerance, and the largest noise that cancellation leaves where the exact result is 0. */
export const TOLERANCES = {
  2: { relative: 1e-2, noise: 1e-3 },
  4: { relative: 1e-3, noise: 1e-5 },
  8: { relative: 1e-6, noise: 1e-12 },
} as const
/** Noise spans this factor below its largest value. A smaller number, such as a p-value, is a result. */
export const NOISE_RANGE = 1e6
/** A native run that ends with one of these was stopped from outside, and has not failed. */
export const EXTERNAL_SIGNALS: readonly string[] = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGKILL']
/** Makes glibc on x64 choose math functions without fused multiply-add. Versions before 2.33 use the longer names. */
export const WITHOUT_FMA =
  process.platform === 'linux' && process.arch === 'x64'
    ? { GLIBC_TUNABLES: 'glibc.cpu.hwcaps=-FMA,-FMA4,-AVX2,-FMA_Usable,-FMA4_Usable,-AVX2_Usable' }
    : undefined

/** A difference is `doubtful` if it has the size of rounding noise, so that only the researcher knows whether it matters. */
export type Agreement = 'same' | 'doubtful' | 'different'
export type FloatWidth = keyof typeof TOLERANCES
export type Complex = readonly [real: number, imaginary: number]

export function worstOf(all: readonly Agreement[]): Agreement {
  return all.includes('different') ? 'different' : all.includes('doubtful') ? 'doubtful' : 'same'
}

export function magnitude(x: Complex): number {
  return x[1] === 0 ? Math.abs(x[0]) : Math.hypot(x[0], x[1])
}

export function areClose(a: Complex, b: Complex, relative: number, absolute = 0): boolean {
  const gap = magnitude([a[0] - b[0], a[1] - b[1]])
  if (Number.isFinite(gap)) return gap <= Math.max(relative * magnitude(a), relative * magnitude(b), absolute)
  return (a[0] === b[0] && a[1] === b[1]) || (a.some(Number.isNaN) && b.some(Number.isNaN))
}

/** @param scale the size of the numbers from which the two were presumably computed */
export function judgeFloats(a: Complex, b: Complex, width: FloatWidth = 8, scale = 1): Agreement {
  const { relative } = TOLERANCES[width]
  const noise = TOLERANCES[width].noise * scale
  if (areClose(a, b, relative)) return 'same'
  if (!areClose(a, b, 0, noise)) return 'different'
  const [smaller, larger] = [Math.min(magnitude(a), magnitude(b)), Math.max(magnitude(a), magnitude(b))]
  if (larger > noise) return areClose(a, b, Math.sqrt(relative) / 10, noise / 100) ? 'same' : 'different'
  // Cancellation leaves few significant bits, even in a sum of squares.
  if (scale === 1 && larger > (noise / NOISE_RANGE) ** 2 && a.every(hasFewBits) && b.every(hasFewBits))
    return 'same'
  if (larger < noise / NOISE_RANGE || (smaller > 0 && smaller < larger / NOISE_RANGE)) return 'different'
  return larger < noise / 1000 && magnitude([a[0] - b[0], a[1] - b[1]]) >= larger ? 'same' : 'doubtful'
}

/** Whether rounding to 16 significant bits, by Veltkamp's splitting, leaves the number unchanged. */
function hasFewBits(x: number): boolean {
  const spread = x * (2 ** 37 + 1)
  return spread - (spread - x) === x
}
