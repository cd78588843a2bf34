/** Words the likely cause of a difference from a native run, for programs, scripts and functions. */

export const FMA_CAUSE =
  "rounding by fused multiply-add (FMA) in this computer's math library. Without FMA, the native run agrees with the task"

/** Each clue applies to Python code that uses one of its names. Only the first is reported. */
const CLUES: readonly (readonly [names: string, cause: string])[] = [
  [
    'errstate seterr',
    'NumPy cannot detect floating-point errors in the sandbox. Test the result with np.isfinite',
  ],
  [
    'multivariate_normal',
    "multivariate_normal uses a decomposition that differs between builds of LAPACK. Use method='cholesky'",
  ],
  ['eig eigh svd qr PCA', 'the signs and order of eigenvectors differ between builds of LAPACK'],
  [
    'argsort argpartition sort_values',
    "the order of equal values differs between builds of NumPy. Use kind='stable'",
  ],
  ['perf_counter process_time monotonic', "the sandbox's clock is simulated"],
]

/** What is known about a difference of Python code. */
export interface Evidence {
  /** The names that the code uses. */
  readonly names: readonly string[]
  /** Whether both numbers are close to 0. */
  readonly isTiny?: boolean
}

/** Returns the best guess at why Python code gives another result in a task. */
export function guessPythonCause({ names, isTiny }: Evidence): string {
  if (isTiny) return 'a residual that should be 0 differs by rounding'
  const used = new Set(names)
  const clue = CLUES.find(([words]) => words.split(' ').some((word) => used.has(word)))
  return clue?.[1] ?? 'the versions of packages (askee runtime lists them)'
}

export function suggestChecks(checks: readonly string[]): string {
  return `The cause is not known. To check: ${checks.join('; ')}`
}
