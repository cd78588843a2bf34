import { readFileSync } from 'node:fs'
import { extname } from 'node:path'
import { orUndefined, systemClock, systemTimers } from '@askee/core'
import { escapeTerminalText, formatCount, formatDuration } from '@askee/core/text'
import type { ProgramOutput } from '@askee/wasi'
import { usageError } from '../errors.ts'
import { note, warning } from '../events.ts'
import { DEFAULT_COMPARE_TIME } from '../options.ts'
import type { JobDefinition } from '../planning/combinations.ts'
import type { PlannedJob } from '../planning/plan.ts'
import { findNativeProgram } from '../program/native-program.ts'
import { observe, TaskReports } from '../results/reports.ts'
import { FMA_CAUSE, guessPythonCause, suggestChecks } from './causes.ts'
import {
  compareOutputs,
  type Difference,
  haveDifferentNumbers,
  isOverflow,
  mayBeOverflow,
  type Verdict,
} from './difference.ts'
import { MAX_COMPARED_BYTES, type NativeCommand, type NativeOutput, TOO_LARGE } from './native-run.ts'
import { SAMPLING, WITHOUT_FMA } from './rules.ts'
import { NativeRunner } from './runner.ts'

/** A difference is reported only if it persists through this many native runs, or as many as fit into `REPEAT_MS`. */
const MAX_RUNS = 10
const REPEAT_MS = 5000
/** After this long, a program that seeds its random numbers with the time gets another seed. */
const CLOCK_TICK_MS = 1000
const EXCERPT_LENGTH = 100
const MAX_LISTED_TIMES = 3
const NARROW_TYPES = 'long and size_t have 32 bits in a task; use int64_t'
const HELP = 'askee help researchers/programs#where-results-can-differ-from-a-native-build'

interface Sample {
  /** The first native run, or why it gave no output. */
  native: { readonly output: NativeOutput; readonly ended: number } | string
  verdict: Verdict
  /** Identifies the result that was last offered. */
  version?: string
}

/** Runs a sample of a job's tasks natively while the job runs, and reports the results that differ. */
export class NativeCheck implements AsyncDisposable {
  /** A native run has only the sent files too, so only a task's report shows that one is missing. */
  readonly reports: TaskReports
  readonly #job: PlannedJob
  readonly #isPython: boolean
  readonly #executable: string | undefined
  readonly #samples = new Map<JobDefinition, Sample>()
  readonly #stop = new AbortController()
  /** Native runs take turns, so that they use one CPU. */
  #queue: Promise<void> = Promise.resolve()
  #difference: string | undefined
  #runner: NativeRunner | undefined

  /** @throws AskeeError `cli/usage` if the option `compareWith` names no program */
  constructor(job: PlannedJob) {
    const { compare, compareWith } = job.options
    this.#job = job
    this.reports = new TaskReports(job)
    this.#isPython = extname(job.program).toLowerCase() === '.py'
    if (!compare) return
    if (compareWith !== undefined || this.#isPython) this.#executable = findNativeProgram(compareWith)
    if (compareWith === undefined) return
    if (this.#executable === undefined || compareWith.endsWith('.wasm'))
      throw usageError(
        `--compare-with: ${escapeTerminalText(compareWith)} is not a program that this computer can run`,
      )
  }

  /** Whether a difference stops the job, so that its results must wait for the comparison. */
  get isDecisive(): boolean {
    return this.#job.options.compare === 'error' && this.#executable !== undefined
  }

  /** Returns the tasks for whose comparison all results must wait. */
  selectDecisive<Task>(tasks: readonly Task[]): Task[] {
    return this.isDecisive ? selectSample(tasks) : []
  }

  /** Starts the native runs of the sampled tasks. */
  start(tasks: readonly JobDefinition[]): void {
    const executable = this.#executable
    if (executable === undefined) return
    const verdict: Verdict = { type: 'unknown', reason: 'the task has no result' }
    for (const task of selectSample(tasks)) this.#samples.set(task, { native: '', verdict })
    this.#enqueue(async (signal) => {
      try {
        this.#runner = await NativeRunner.create(this.#job, executable, this.#isPython, signal)
      } catch (error) {
        for (const sample of this.#samples.values()) sample.native = reasonOf(error)
        return
      }
      const text = this.#runner.announce(this.#samples.size)
      if (text !== undefined) this.#job.context.emit(note('comparison', escapeTerminalText(text)))
      for (const [task, sample] of this.#samples) {
        sample.native = await this.#run(task, signal).then(
          (output) => ({ output, ended: systemClock.monotonic() }),
          reasonOf,
        )
      }
    })
  }

  /** Waits for the native runs and comparisons so far. Returns the difference that stops the job, if there is one. */
  async settle(): Promise<string | undefined> {
    await this.#queue
    return this.#difference
  }

  hasNativeOutput(task: JobDefinition): boolean {
    return typeof this.#samples.get(task)?.native === 'object'
  }

  /** Whether every sampled task was compared, and none differs. */
  get hasAgreed(): boolean {
    return this.#samples.size > 0 && this.#samples.values().every(({ verdict }) => verdict.type === 'same')
  }

  /** Like {@link offer}, for an output that has not been examined. It ignores one that will count as a failure. */
  preview(task: JobDefinition, name: string, output: ProgramOutput, version?: string): void {
    const successes: readonly unknown[] = [0, ...(this.#job.options.okExit ?? [])]
    if (successes.includes(output.exitCode) && !this.reports.judge(task, name, observe(output)))
      this.offer(task, name, () => output, version)
  }

  /**
   * Compares a task's successful result in the background, if the task is in the sample.
   * @param version distinguishes a corrected result. Each version is compared once
   */
  offer(
    task: JobDefinition,
    name: string,
    read: () => ProgramOutput | Promise<ProgramOutput>,
    version = '',
  ): void {
    const sample = this.#samples.get(task)
    if (sample === undefined || sample.version === version) return
    sample.version = version
    this.#enqueue(async (signal) => {
      try {
        const output = await read()
        sample.verdict = await this.#judge(task, sample, output, signal)
        if (sample.verdict.type !== 'different') return
        const cause =
          explainNativeFailure(sample, output) ??
          (await this.#findCause(task, output, sample.verdict, signal))
        const text = describeDifference(name, sample.verdict, cause)
        if (this.isDecisive) this.#difference ??= text
        else this.#warn(text)
      } catch (error) {
        sample.verdict = { type: 'unknown', reason: reasonOf(error) }
      }
    })
  }

  /** Like {@link offer}, for a task that failed. If its native run succeeded, that is a difference, but puts no other result in doubt. */
  offerFailure(task: JobDefinition, name: string, failure: string): void {
    const sample = this.#samples.get(task)
    if (sample === undefined || sample.version === failure) return
    sample.version = failure
    this.#enqueue(async () => {
      const { native } = sample
      const successes: readonly unknown[] = [0, ...(this.#job.options.okExit ?? [])]
      if (typeof native === 'string') sample.verdict = { type: 'unknown', reason: native }
      else if (successes.includes(native.output.exitCode)) {
        sample.verdict = {
          type: 'different',
          place: 'only the task failed',
          task: failure,
          native: `exit code ${native.output.exitCode}`,
        }
        // Only the task's own messages or its trap can show why it failed.
        this.#warn(describeDifference(name, sample.verdict, this.#suggestChecks(["the task's error"])))
      } else sample.verdict = { type: 'unknown', reason: 'the task failed, and so did its native run' }
    })
  }

  /**
   * Waits for the comparisons, and emits how many tasks were compared.
   * @param isSilent whether to emit only what the tasks have reported
   */
  async conclude({ isSilent = false } = {}): Promise<void> {
    const { definitions, options, context } = this.#job
    await this.#queue
    this.reports.conclude()
    if (isSilent) return
    const verdicts = [...this.#samples.values()].map(({ verdict }) => verdict)
    const differing = verdicts.filter(({ type }) => type === 'different').length
    const reasons = verdicts.flatMap((one) =>
      one.type === 'unknown' ? [escapeTerminalText(one.reason)] : [],
    )
    const compared = verdicts.length - reasons.length
    const remedy = this.#isPython
      ? 'there is no python3 on the PATH'
      : 'name a build for this computer with --compare-with'
    const why = reasons[0] ?? (options.compare ? remedy : undefined)
    const outcome =
      differing === 0 ? 'no difference' : `${differing} ${differing === 1 ? 'differs' : 'differ'}`
    const rest = reasons.length === 0 ? '' : `; ${reasons.length} more could not be compared: ${why}`
    const isUnchecked = this.#samples
      .entries()
      .some(([task, { verdict }]) => verdict.type === 'same' && !this.reports.isChecked(task))
    const caveat = isUnchecked
      ? '. Both had only the sent files, and whether they needed others was not checked'
      : ''
    const text =
      compared === 0
        ? `not compared with a native run${why === undefined ? '' : `: ${why}`}`
        : `${compared} of ${formatCount(definitions.length, 'task')} compared with a native run: ${outcome}${formatIgnored(verdicts)}${rest}${caveat}`
    context.emit(note('comparison', text))
  }

  /** Whether a warning has said that results may be wrong. Final after {@link conclude}. */
  get hasWarnings(): boolean {
    return this.#samples.values().some(({ verdict }) => verdict.type === 'different')
  }

  /** Whether the options ask for a comparison of this program. */
  get isWanted(): boolean {
    return Boolean(this.#job.options.compare) && (this.#isPython || this.#executable !== undefined)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort()
    await this.#queue
  }

  /** Queues a step. Its signal aborts when it has used the time budget. */
  #enqueue(step: (signal: AbortSignal) => Promise<void>): void {
    const { compareTime = DEFAULT_COMPARE_TIME } = this.#job.options
    this.#queue = this.#queue.then(async () => {
      const late = new AbortController()
      const text = `the native runs took more than ${formatDuration(compareTime)} (--compare-time)`
      const cancel = systemTimers.after(compareTime, () => late.abort(new Error(text)))
      await step(AbortSignal.any([late.signal, this.#stop.signal])).finally(cancel)
    })
  }

  async #judge(
    task: JobDefinition,
    { native }: Sample,
    output: ProgramOutput,
    signal: AbortSignal,
  ): Promise<Verdict> {
    if (typeof native === 'string') return { type: 'unknown', reason: native }
    const size = output.files.reduce((sum, { bytes }) => sum + bytes.byteLength, output.stdout.byteLength)
    if (size > MAX_COMPARED_BYTES) return { type: 'unknown', reason: TOO_LARGE }
    const runs = [native.output]
    let verdict = compareOutputs(output, runs)
    const end = systemClock.monotonic() + REPEAT_MS
    while (verdict.type === 'different' && runs.length < MAX_RUNS && systemClock.monotonic() < end) {
      await systemTimers.sleep(Math.max(0, native.ended + CLOCK_TICK_MS - systemClock.monotonic()))
      try {
        runs.push(await this.#run(task, signal))
      } catch {
        // A repetition that fails does not explain the difference.
        break
      }
      verdict = compareOutputs(output, runs)
    }
    return verdict
  }

  /** Returns a sentence that names the cause if it is established, and otherwise what to check. */
  async #findCause(
    task: JobDefinition,
    output: ProgramOutput,
    difference: Difference,
    signal: AbortSignal,
  ): Promise<string> {
    const isFma = await this.#agreesWithoutFma(task, output, signal).catch(() => undefined)
    if (isFma) return `Likely cause: ${FMA_CAUSE}`
    if (!this.#isPython && isOverflow(difference)) return `Likely cause: overflow. ${NARROW_TYPES}`
    if (!haveDifferentNumbers(difference)) return this.#suggestChecks([])
    const fma =
      isFma === undefined ? ['rounding by fused multiply-add (a run without it was not possible)'] : []
    const overflow = !this.#isPython && mayBeOverflow(difference) ? [`an overflow (${NARROW_TYPES})`] : []
    return this.#suggestChecks([...fma, ...overflow])
  }

  #suggestChecks(suggestions: readonly string[]): string {
    const script = this.#isPython ? orUndefined(() => readFileSync(this.#job.program, 'utf8')) : undefined
    const guesses = this.#isPython ? [guessPythonCause({ names: script?.match(/\w+/g) ?? [] })] : []
    return suggestChecks([...suggestions, ...guesses, HELP])
  }

  /** Returns undefined if this system cannot turn FMA off. */
  async #agreesWithoutFma(
    task: JobDefinition,
    output: ProgramOutput,
    signal: AbortSignal,
  ): Promise<boolean | undefined> {
    if (WITHOUT_FMA === undefined) return undefined
    return compareOutputs(output, [await this.#run(task, signal, WITHOUT_FMA)]).type === 'same'
  }

  #run(task: JobDefinition, signal: AbortSignal, env?: NativeCommand['env']): Promise<NativeOutput> {
    return (this.#runner as NativeRunner).run(task, signal, env)
  }

  #warn(text: string): void {
    if (!this.#stop.signal.aborted) this.#job.context.emit(warning('native-difference', text))
  }
}

/** Returns the first, the last and the middle task. */
function selectSample<Task>(tasks: readonly Task[]): Task[] {
  const positions = SAMPLING.positions.map((at) => Math.round(at * (tasks.length - 1)))
  return [...new Set(positions)].flatMap((at) => tasks[at] ?? [])
}

function describeDifference(name: string, { place, task, native }: Difference, cause: string): string {
  let at = 0
  while (task?.[at] !== undefined && task[at] === native?.[at]) at++
  const start = Math.max(0, at - EXCERPT_LENGTH / 2)
  const end = start + EXCERPT_LENGTH
  const excerpt = (line: string | undefined): string =>
    line === undefined
      ? '(missing)'
      : `${start > 0 ? '…' : ''}${escapeTerminalText(line.slice(start, end))}${line.length > end ? '…' : ''}`
  const lines = [
    `${escapeTerminalText(name)} differs from the native run (${escapeTerminalText(place)})`,
    `task:   ${excerpt(task)}`,
    `native: ${excerpt(native)}`,
    cause,
  ]
  return lines.join('\n  ')
}

function formatIgnored(verdicts: readonly Verdict[]): string {
  const times = verdicts.flatMap((verdict) => (verdict.type === 'same' ? verdict.ignored : []))
  if (times.length === 0) return ''
  const listed = escapeTerminalText(times.slice(0, MAX_LISTED_TIMES).join('; '))
  return `; ignored the times in ${formatCount(times.length, 'line')} (${listed}${times.length > MAX_LISTED_TIMES ? '; …' : ''})`
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** Quotes the error of a native run that failed although its task succeeded. */
function explainNativeFailure({ native }: Sample, { exitCode }: ProgramOutput): string | undefined {
  if (typeof native === 'string' || native.output.exitCode === 0 || exitCode !== 0) return undefined
  const error = Buffer.from(native.output.stderr).toString().trim().split('\n').at(-1)
  if (!error) return undefined
  return `Likely cause: only the native run failed: ${escapeTerminalText(error.slice(0, 2 * EXCERPT_LENGTH))}`
}
