/** Judges the reports of a job's tasks: docs/internals/execution.md, "What a task reports". */
import { statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import type { SenderView } from '@askee/client'
import { orUndefined } from '@askee/core'
import { escapeTerminalText, formatCount } from '@askee/core/text'
import type { ProgramOutput, TaskReport } from '@askee/wasi'
import { type JobNotice, note } from '../events.ts'
import type { JobDefinition } from '../planning/combinations.ts'
import type { PlannedJob } from '../planning/plan.ts'
import type { RunRecordEntry } from './record.ts'
import { selectSetVariables, UnsentPaths } from './unsent-paths.ts'

/** How many different paths are named. */
const MAX_LISTED = 10

export const UNREAD_PIPE =
  'read its standard input, but a pipe is not sent, because it may never end. To send it, add --each /dev/stdin. For an empty input, add </dev/null'

export interface Observation {
  readonly report?: TaskReport | undefined
  /** The paths of the files that the task created. */
  readonly created: readonly string[]
}

/** Returns the `inode` of a sender's label, or undefined if there is no such folder. */
export function findInode(folder: string): number | undefined {
  return orUndefined(() => Number(BigInt.asUintN(32, statSync(folder, { bigint: true }).ino)))
}

export function observe({ report, files }: ProgramOutput): Observation {
  return { report, created: files.map(({ path }) => path) }
}

export function observeStored({ report, files = [] }: NonNullable<RunRecordEntry['written']>): Observation {
  return { report, created: files.map(([path]) => path) }
}

interface Findings {
  /** The task's name, escaped. */
  readonly name: string
  /** The first path that it missed, and the first file that it left behind. */
  readonly missed: string | undefined
  readonly left: string | undefined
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

  /** Returns why a task's successful result must be rejected, if it must. A later report replaces this one. */
  judge(task: JobDefinition, resultName: string, { report = {}, created }: Observation): string | undefined {
    const { left = [], missed = [], listed = [], moved = [], variables = [] } = report
    // A job from the window must not reveal which files exist on the agent's computer.
    const mayTest = this.#job.options.isStaging !== true
    const isTested = mayTest && missed.length + listed.length + moved.length + variables.length > 0
    const paths = isTested ? this.#getUnsentPaths() : undefined
    const { inputPaths = [], attached } = paths ? this.#job.invocation.commandOf(task) : {}
    const own = [...inputPaths, ...(attached?.keys() ?? []), ...this.#job.invocation.templatePaths]
    const reason =
      task.input.isUnreadPipe && report.readEmptyInput
        ? UNREAD_PIPE
        : paths?.judge(
            { ...report, variables: selectSetVariables(variables, Object.keys(process.env)) },
            { input: task.input.path, own, created },
          )
    this.#findings.set(task, {
      name: this.#nameOf(resultName),
      missed: missed[0],
      left: left[0],
    })
    return reason
  }

  /** Like {@link judge}, for a task that has failed anyway. What it lacked may be the cause, and is emitted as advice. */
  add(task: JobDefinition, resultName: string, observation: Observation): void {
    const text = this.judge(task, resultName, observation)
    if (text === undefined || this.#emitted.has(text) || this.#emitted.size >= MAX_LISTED) return
    this.#emitted.add(text)
    this.#job.context.emit(note('missing-file', `${this.#nameOf(resultName)} ${text}`))
  }

  /** Returns the label with which a later reader judges the reports that this run does not see. */
  describeSender(): SenderView | undefined {
    const { context, options, program, source, invocation, definitions } = this.#job
    if (options.isStaging) return undefined
    return {
      type: source.isInterpreter ? 'script' : 'program',
      root: resolve(context.root),
      folder: dirname(resolve(program)),
      inode: findInode(context.root) ?? 0,
      code: invocation.common.code.map(({ path, source, size }) => ({ path, source, size })),
      ...(definitions[0]?.input.isUnreadPipe && { hasUnreadPipe: true }),
      files: [...(options.files ?? [])],
      absoluteFiles: options.absoluteFiles?.slice(),
      absent: [...(options.absent ?? [])],
      variables: Object.keys(process.env),
    }
  }

  /** Whether all paths that the task missed are known. */
  isChecked(task: JobDefinition): boolean {
    return this.#job.isObserved === true && this.#findings.has(task)
  }

  /** Emits each kind of finding once, with the number of its tasks. */
  conclude(): void {
    const { context, options } = this.#job
    const emitOnce = (
      isWanted: (findings: Findings) => unknown,
      describe: (tasks: string, first: Findings) => JobNotice,
    ): void => {
      const [first, ...others] = this.#findings.values().filter(isWanted)
      const more = others.length > 0 ? ` and ${formatCount(others.length, 'other task')}` : ''
      if (first !== undefined) context.emit(describe(first.name + more, first))
    }
    emitOnce(
      ({ missed }) => options.isStaging && missed,
      (tasks, { missed = '' }) =>
        note(
          'missed-path',
          `${tasks} looked in vain for a path such as ${escapeTerminalText(missed)}. If the script needs it, add it to the job's shared files`,
        ),
    )
    emitOnce(
      ({ left }) => left,
      (tasks, { left = '' }) =>
        note(
          'unreturned-file',
          `${tasks} created a file that is not returned, such as ${escapeTerminalText(left)}. To get it, write it to a relative path, not to /tmp`,
        ),
    )
  }

  #nameOf(resultName: string): string {
    return this.#job.definitions.length === 1 ? 'the task' : escapeTerminalText(resultName)
  }

  #getUnsentPaths(): UnsentPaths {
    const { context, invocation, program, source, options } = this.#job
    this.#unsentPaths ??= new UnsentPaths(
      context.root,
      invocation.common,
      source.isInterpreter ? { type: 'script', folder: dirname(resolve(program)) } : { type: 'program' },
      options.absent,
    )
    return this.#unsentPaths
  }
}
