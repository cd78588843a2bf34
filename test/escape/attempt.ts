/** The types of an escape attempt, and helpers that evaluate its observations. */
import type { Executor } from '@askee/sandbox'
import { NAMESPACES_FORBIDDEN } from './warden.ts'

export interface EscapeAttemptContext {
  /**
   * The portable executor (V8 in a Node process). It has no seccomp filter, so other layers must stop an escape attempt there.
   */
  readonly portable: Executor
  /** `full` runs the documented number of repetitions, and `default` a smaller number. */
  readonly thorough: 'default' | 'full'
}

/**
 * The outcome of one run of an escape attempt. There are three kinds of run: with full containment, without seccomp, and an
 * unprotected control in which the attempt must succeed.
 */
export interface EscapeRunOutcome {
  /** The layer that stopped the attempt, or what happened. */
  readonly text: string
  /** Whether the attempt was stopped or, in the control run, succeeded. */
  readonly asExpected: boolean
  /** False if this kind of run makes no sense for the attempt. The run then counts as neither passed nor failed. */
  readonly applies?: false
}

export interface EscapeVariantResult {
  readonly name: string
  readonly contained: EscapeRunOutcome
  readonly withoutSeccomp: EscapeRunOutcome
  readonly control: EscapeRunOutcome
}

export interface EscapeAttempt {
  readonly number: number
  readonly name: string
  readonly expected: string
  run(context: EscapeAttemptContext): Promise<readonly EscapeVariantResult[]>
}

/** An attempt that needs another operating system. */
export interface NonLinuxEscapeAttempt {
  readonly number: number
  readonly name: string
  readonly expected: string
  readonly reason: string
}

export type EscapeVerdict = 'held' | 'ESCAPED' | 'control failed' | 'error' | 'not run here'

export interface EscapeAttemptResult {
  readonly number: number
  readonly name: string
  readonly expected: string
  readonly stoppedBy: string
  readonly withoutSeccomp: string
  readonly control: string
  readonly verdict: EscapeVerdict
  readonly parts: readonly EscapeVariantResult[]
}

export function createRunOutcome(asExpected: boolean, text: string): EscapeRunOutcome {
  return { asExpected, text }
}

/** Marks the run without seccomp as not applicable, for attempts in which no filter is involved. */
export function notApplicableOutcome(reason: string): EscapeRunOutcome {
  return { asExpected: false, applies: false, text: `does not apply: ${reason}` }
}

/** Whether the attempt was stopped in every applicable run. */
export function wasEscapeStopped({ contained, withoutSeccomp }: EscapeVariantResult): boolean {
  return contained.asExpected && (withoutSeccomp.applies === false || withoutSeccomp.asExpected)
}

/** Rates a run by comparing its `outcome` with `expected`, which is what the run gives if the attempt is stopped. */
export function compareWithExpected(outcome: string, expected: string | RegExp): EscapeRunOutcome {
  const fits = typeof expected === 'string' ? outcome === expected : expected.test(outcome)
  return createRunOutcome(
    fits,
    outcome.length > 100 ? `${outcome.slice(0, 48)}…${outcome.slice(-48)}` : outcome,
  )
}

/** Combines several observations. The result is as expected if all of them are. */
export function combineRunOutcomes(parts: readonly EscapeRunOutcome[]): EscapeRunOutcome {
  const texts = [...new Set(parts.map(({ text }) => text))]
  return createRunOutcome(
    parts.every(({ asExpected }) => asExpected),
    texts.join(' | '),
  )
}

/**
 * Whether the attempt needs root rights that this process lacks. That is assumed if every variant of the attempt failed with
 * EPERM or EACCES even without containment. Being root only inside a user namespace is not enough.
 */
function needsRoot(parts: readonly EscapeVariantResult[]): boolean {
  return (
    (process.getuid?.() !== 0 || NAMESPACES_FORBIDDEN) &&
    parts.every(({ control }) => /^blocked: .*\((1|13)\)$/.test(control.text))
  )
}

export function summarizeAttempt(
  attempt: EscapeAttempt,
  parts: readonly EscapeVariantResult[],
): EscapeAttemptResult {
  const isHeld = parts.every(wasEscapeStopped)
  // Some native variants of an attempt cannot succeed on every kernel. One successful control is enough.
  const controlled = parts.some((part) => part.control.asExpected)
  const isRoots = !controlled && needsRoot(parts)
  const of = (select: (part: EscapeVariantResult) => EscapeRunOutcome) =>
    combineRunOutcomes(parts.map(select)).text
  return {
    number: attempt.number,
    name: attempt.name,
    expected: attempt.expected,
    stoppedBy: of((part) => part.contained),
    withoutSeccomp: of((part) => part.withoutSeccomp),
    control: `${isRoots ? 'only root could show it: ' : ''}${of((part) => part.control)}`,
    verdict: isHeld ? (controlled || isRoots ? 'held' : 'control failed') : 'ESCAPED',
    parts,
  }
}
