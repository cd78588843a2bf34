/** Turns the reports of a job's tasks into warnings: docs/internals/execution.md, "What a task reports". */
import { dirname, resolve } from 'node:path'
import { escapeTerminalText, formatCount } from '@askee/core/text'
import type { TaskReport } from '@askee/wasi'
import { type JobNotice, note, warning } from '../events.ts'
import type { JobDefinition } from '../planning/combinations.ts'
import type { PlannedJob } from '../planning/plan.ts'
import { UnsentPaths } from './unsent-paths.ts'

/** How many different paths are named. */
const MAX_LISTED = 10
/** A task reports no more paths of each kind. */
const MAX_REPORTED_PATHS = 100
const SIMULATED_DATE = "a task's clock is simulated, and starts on 1 January 2000"

export interface Observation {
  readonly report?: TaskReport | undefined
  /** The paths of the files that the task created. */
  readonly created: readonly string[]
  /** Whether only the task's beginning was observed. */
  readonly isPartial?: boolean
}

interface Findings extends Pick<TaskReport, 'readDate'> {
  /** The task's name, escaped. */
  readonly name: string
  /** Describes the first paths that the task lacked although this computer has them. */
  readonly unsent: readonly string[]
  /** Whether it has reported a path, and that was looked up on this computer. */
  readonly isTested: boolean
  /** The first path that it missed, and the first file that it left behind. */
  readonly missed: string | undefined
  readonly left: string | undefined
  /** Whether a list of paths, or the repetition of a listing, has reached its limit. */
  readonly isTruncated: boolean
  readonly isPartial: boolean
}

export class TaskReports {
  readonly #job: PlannedJob
  /** Has only the tasks that were observed. */
  readonly #findings = new Map<JobDefinition, Findings>()
  readonly #emitted = new Set<string>()
  #unsentPaths: UnsentPaths | undefined

  constructor(job: PlannedJob) {
    this.#job = job
  }

  /** Examines a task's report, and warns at once if the task lacked a path. A later report replaces this one. */
  add(
    task: JobDefinition,
    resultName: string,
    { report = {}, created, isPartial = false }: Observation,
  ): void {
    const name = this.#job.definitions.length === 1 ? 'the task' : escapeTerminalText(resultName)
    const { readDate, left = [], missed = [], listed = [], moved = [] } = report
    // A job from the window must not reveal which files exist on the agent's computer.
    const mayTest = this.#job.options.isStaging !== true
    const isTested = mayTest && missed.length + listed.length + moved.length > 0
    const unsent = isTested ? this.#explain(task, report, created) : []
    const isTruncated =
      Math.max(missed.length, listed.length) >= MAX_REPORTED_PATHS ||
      (isTested && this.#unsentPaths?.isTruncated === true)
    const findings = { unsent, readDate, missed: missed[0], left: left[0], isTruncated, isPartial }
    this.#findings.set(task, { name, isTested, ...findings })
    for (const text of unsent) {
      if (this.#emitted.has(text) || this.#emitted.size >= MAX_LISTED) continue
      this.#emitted.add(text)
      this.#job.context.emit(warning('missing-file', `${name} ${text}`))
    }
  }

  /** Returns the warnings about the paths that these tasks lacked, or undefined if no path was looked up for them. */
  listUnsentPaths(tasks: readonly JobDefinition[]): string[] | undefined {
    const tested = tasks.flatMap((task) => this.#findings.get(task) ?? []).filter(({ isTested }) => isTested)
    if (tested.length === 0) return undefined
    const warnings = new Map<string, string>()
    for (const { name, unsent } of tested)
      for (const text of unsent)
        if (!warnings.has(text) && warnings.size < MAX_LISTED) warnings.set(text, `${name} ${text}`)
    return [...warnings.values()]
  }

  /** Whether a report has caused a warning that results may be wrong. */
  get hasWarnings(): boolean {
    const hasReadDate = this.#findings.values().some(({ readDate }) => readDate === 'yes')
    return this.hasUnsentPaths || (hasReadDate && this.#job.source.isInterpreter)
  }

  /** Whether all paths that the task missed are known. */
  isChecked(task: JobDefinition): boolean {
    const findings = this.#findings.get(task)
    return findings !== undefined && !findings.isTruncated && !findings.isPartial
  }

  get hasUnsentPaths(): boolean {
    return this.#findings.values().some(({ unsent }) => unsent.length > 0)
  }

  /** Returns what the task is known to have done that may explain a difference from its native run. */
  describe(task: JobDefinition): string[] {
    const { unsent = [], readDate } = this.#findings.get(task) ?? {}
    return [
      ...(unsent.length === 0 ? [] : ['the task lacked a file that this computer has']),
      ...(readDate === 'yes' ? [`the task read the date, but ${SIMULATED_DATE}`] : []),
    ]
  }

  /**
   * Emits each kind of finding once, with the number of its tasks.
   * @returns false if a task lacked a path and the options make that an error
   */
  conclude(): boolean {
    const { context, options, source } = this.#job
    const emitOnce = (
      isWanted: (findings: Findings) => unknown,
      describe: (tasks: string, first: Findings) => JobNotice,
    ): void => {
      const [first, ...others] = this.#findings.values().filter(isWanted)
      const more = others.length > 0 ? ` and ${formatCount(others.length, 'other task')}` : ''
      if (first !== undefined) context.emit(describe(first.name + more, first))
    }
    emitOnce(
      ({ unsent }) => unsent.length > 0,
      (tasks) =>
        warning('missing-file', `results may be wrong, because ${tasks} lacked files that this computer has`),
    )
    emitOnce(
      ({ missed }) => options.isStaging && missed,
      (tasks, { missed = '' }) =>
        note(
          'missed-path',
          `${tasks} looked in vain for a path such as ${escapeTerminalText(missed)}. If the script needs it, add it to the job's shared files`,
        ),
    )
    emitOnce(
      ({ isTruncated, unsent }) => isTruncated && unsent.length === 0,
      (tasks) =>
        note(
          'missing-file',
          `${tasks} missed or listed too many paths to check them all for files that were not sent`,
        ),
    )
    emitOnce(
      ({ readDate }) => readDate === 'yes',
      // In a compiled program, the language's runtime may have read the date for itself.
      (tasks) =>
        (source.isInterpreter ? warning : note)(
          'read-date',
          `${tasks} read the date, but ${SIMULATED_DATE}. If a result depends on the date, pass it as an argument. Durations mean nothing, and a seed from the time is the same in all tasks`,
        ),
    )
    emitOnce(
      ({ readDate }) => readDate === 'possibly',
      (tasks) =>
        note(
          'read-date',
          `compiled code in ${tasks} read a clock, which was either a timer of SciPy or the date, as in np.datetime64("today"). Note that ${SIMULATED_DATE}`,
        ),
    )
    emitOnce(
      ({ left }) => left,
      (tasks, { left = '' }) =>
        note(
          'unreturned-file',
          `${tasks} created a file that is not returned, such as ${escapeTerminalText(left)}. To get it, write it to a relative path, not to /tmp or the home folder`,
        ),
    )
    return !this.hasUnsentPaths || options.compare !== 'error'
  }

  #explain(task: JobDefinition, report: TaskReport, created: readonly string[]): string[] {
    const { context, invocation, program, source } = this.#job
    this.#unsentPaths ??= new UnsentPaths(
      context.root,
      invocation.common,
      source.isInterpreter ? { type: 'script', folder: dirname(resolve(program)) } : { type: 'program' },
    )
    const { inputPaths, attached } = invocation.commandOf(task)
    const own = [...inputPaths, ...attached.keys()]
    const files = { input: task.input.path, own, created }
    // Each missed path gets its own explanation. The listings share one budget, so they are examined together.
    const parts = [...(report.missed ?? []).map((path) => ({ missed: [path] })), { ...report, missed: [] }]
    const texts = parts.flatMap((part) => this.#unsentPaths?.explain(part, files) ?? [])
    return [...new Set(texts)].slice(0, MAX_LISTED)
  }
}
