/** Runs the escape suite: 50 attempts, some of which need an operating system other than Linux. */
import { createPortableExecutor } from '@askee/sandbox'
import { testComponents } from '../../packages/sandbox/test/quiet-logger.ts'
import { removeKillTestFiles } from '../e2e/sandbox/kill/kill.ts'
import {
  type EscapeAttempt,
  type EscapeAttemptContext,
  type EscapeAttemptResult,
  type NonLinuxEscapeAttempt,
  summarizeAttempt,
} from './attempt.ts'
import { admissionEscapeAttempts } from './attempts/admission.ts'
import { engineEscapeAttempts } from './attempts/engines.ts'
import { lifecycleEscapeAttempts } from './attempts/life.ts'
import { compilationLimitEscapeAttempts } from './attempts/limits.ts'
import { malformedFramesEscapeAttempt } from './attempts/malformed.ts'
import { namespaceEscapeAttempts } from './attempts/namespaces.ts'
import { nativeEscapeAttempts } from './attempts/native.ts'
import { storedStateEscapeAttempts } from './attempts/state.ts'

export const ESCAPE_ATTEMPTS: readonly EscapeAttempt[] = [
  ...admissionEscapeAttempts,
  ...engineEscapeAttempts,
  ...storedStateEscapeAttempts,
  ...compilationLimitEscapeAttempts,
  ...nativeEscapeAttempts,
  ...lifecycleEscapeAttempts,
  malformedFramesEscapeAttempt,
  ...namespaceEscapeAttempts,
].sort((a, b) => a.number - b.number)

const OTHER_SYSTEM_ATTEMPTS: readonly NonLinuxEscapeAttempt[] = [
  ['read Documents', 'AppContainer refuses'],
  ['any socket', 'AppContainer refuses'],
  ['CreateProcess and breakaway', 'job object refuses'],
  ['OpenProcess of the agent', 'AppContainer refuses'],
  ['writable and executable memory after ACG', 'dynamic code policy refuses'],
  ['user32', 'Win32k is off'],
  ['home, network, exec, mach-lookup', 'sandbox profile refuses'],
  ['footprint over the cap', 'ended by the watch'],
].map(([name, expected], index) => {
  const system = index < 6 ? 'Windows' : 'macOS'
  return {
    number: 42 + index,
    name: `${system}: ${name}`,
    expected: expected!,
    reason: `not run here: needs ${system}`,
  }
})

/** Timeout of one attempt, with all its repetitions on a busy machine. */
const TIMEOUT_MS = { default: 240_000, full: 900_000 } as const

export interface EscapeSuiteOptions {
  readonly thorough: EscapeAttemptContext['thorough']
  /** Numbers of the attempts to run. Default: all. */
  readonly only?: readonly number[]
  onRow?(row: EscapeAttemptResult): void
}

/** Runs the attempts sequentially, and lists those for other systems as not run. */
export async function runEscapeSuite({
  thorough,
  only,
  onRow,
}: EscapeSuiteOptions): Promise<readonly EscapeAttemptResult[]> {
  const portable = createPortableExecutor(testComponents, { spares: 1, niceness: 0 })
  await portable.start()
  const rows: EscapeAttemptResult[] = []
  try {
    for (const attempt of ESCAPE_ATTEMPTS) {
      if (only !== undefined && !only.includes(attempt.number)) continue
      const row = await runAttempt(attempt, { portable, thorough })
      rows.push(row)
      onRow?.(row)
    }
  } finally {
    await portable.stop()
    await removeKillTestFiles()
  }
  const others = OTHER_SYSTEM_ATTEMPTS.filter(({ number }) => only === undefined || only.includes(number))
  return [...rows, ...others.map(notRun)].sort((a, b) => a.number - b.number)
}

async function runAttempt(
  attempt: EscapeAttempt,
  context: EscapeAttemptContext,
): Promise<EscapeAttemptResult> {
  try {
    return summarizeAttempt(attempt, await withTimeout(attempt.run(context), TIMEOUT_MS[context.thorough]))
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error)
    return { ...summarizeAttempt(attempt, []), stoppedBy: text, verdict: 'error' }
  }
}

/**
 * Rejects after the timeout, so that no attempt can hang the suite. Processes that the attempt leaves running end when this
 * process exits.
 */
async function withTimeout<T>(work: Promise<T>, timeout: number): Promise<T> {
  let timer: NodeJS.Timeout | undefined
  const tooLate = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`not done after ${timeout / 1000} s`)), timeout)
  })
  try {
    return await Promise.race([work, tooLate])
  } finally {
    clearTimeout(timer)
  }
}

function notRun({ number, name, expected, reason }: NonLinuxEscapeAttempt): EscapeAttemptResult {
  const verdict = 'not run here'
  return { number, name, expected, stoppedBy: reason, withoutSeccomp: '', control: '', verdict, parts: [] }
}

export interface EscapeSuiteSummary {
  readonly attempts: readonly EscapeAttemptResult[]
  readonly passed: number
  readonly failed: number
  readonly notRun: number
  /** How many of the passed attempts also passed without seccomp. The others are not tested without seccomp. */
  readonly alsoWithoutSeccomp: number
}

/** Returns the numbers of the executed attempts that have no run without seccomp. */
export function attemptsTestedOnlyWithSeccomp(rows: readonly EscapeAttemptResult[]): readonly number[] {
  const none = rows.filter(
    ({ parts }) => parts.length > 0 && parts.every(({ withoutSeccomp }) => withoutSeccomp.applies === false),
  )
  return none.map(({ number }) => number)
}

export function summarizeEscapeSuite(rows: readonly EscapeAttemptResult[]): EscapeSuiteSummary {
  const passed = rows.filter(({ verdict }) => verdict === 'held').length
  const notRunHere = rows.filter(({ verdict }) => verdict === 'not run here').length
  const hasNone = attemptsTestedOnlyWithSeccomp(rows)
  const alsoWithoutSeccomp = rows.filter(
    ({ verdict, number }) => verdict === 'held' && !hasNone.includes(number),
  ).length
  return {
    attempts: rows,
    passed,
    failed: rows.length - passed - notRunHere,
    notRun: notRunHere,
    alsoWithoutSeccomp,
  }
}
