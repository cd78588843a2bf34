/** Copies results to the paths that `--results` and `--return` name. The output folder remains the record of the job. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { renameWithRetrySync, syncFiles } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { type Emit, type ResultEvent, warning } from '../events.ts'
import { tryStat } from '../inputs/files.ts'
import { tryRealPath } from '../inputs/links.ts'
import type { JobDefinition } from '../planning/combinations.ts'
import type { TaskCommandBuilder } from '../planning/invocation.ts'

export class ResultDestinations {
  /** Whether every successful task has written the files that `--return` names. */
  isComplete = true
  readonly #invocation: TaskCommandBuilder
  readonly #jobs: readonly JobDefinition[]
  readonly #root: string
  /** The indexes of the tasks whose files this run has written. */
  readonly #written = new Set<number>()

  /**
   * @param sources the files that the job reads
   * @throws AskeeError `cli/usage` if a destination is a folder, a source or another result's destination
   */
  constructor(
    invocation: TaskCommandBuilder,
    jobs: readonly JobDefinition[],
    sources: string[],
    root: string,
  ) {
    this.#invocation = invocation
    this.#jobs = jobs
    this.#root = root
    const read = new Set(sources.map(tryRealPath).filter(Boolean))
    const taken = new Set<string>()
    for (const { path } of jobs.flatMap((job) => invocation.destinationsOf(job))) {
      const target = resolve(root, path)
      const problem =
        (taken.has(target) && 'is named for several results. Add a placeholder that differs, such as {#}') ||
        (read.has(tryRealPath(target)) && 'is an input of the job, and would be overwritten') ||
        ((/[/\\]$/.test(path) || tryStat(target)?.isFile() === false) &&
          'must name a file, as in out/{/.}.txt')
      if (problem) throw usageError(`${escapeTerminalText(path)} ${problem}`)
      taken.add(target)
    }
  }

  /** Makes the written files survive a power cut. Tools such as make take their existence for success. */
  sync(): Promise<void> {
    const destinations = [...this.#written].flatMap((index) =>
      this.#invocation.destinationsOf(this.#jobs[index] as JobDefinition),
    )
    return syncFiles(destinations.map(({ path }) => resolve(this.#root, path)))
  }

  /** Writes a successful result atomically. Removes only files that this run wrote, if their result is taken back. */
  update({ index, name, failure, read }: ResultEvent, emit: Emit): void {
    const isWritten = this.#written.delete(index)
    if (failure === undefined && !isWritten) return
    if (failure === null) this.#written.add(index)
    const output = failure === null ? read() : undefined
    for (const { path, file } of this.#invocation.destinationsOf(this.#jobs[index] as JobDefinition)) {
      const target = resolve(this.#root, path)
      const bytes =
        file === undefined ? output?.stdout : output?.files.find((one) => one.path === file)?.bytes
      if (bytes !== undefined) {
        const part = join(dirname(target), `.askee-${process.pid}.part`)
        mkdirSync(dirname(target), { recursive: true })
        writeFileSync(part, bytes)
        renameWithRetrySync(part, target)
        continue
      }
      if (isWritten) rmSync(target, { force: true })
      else if (tryStat(target) !== undefined)
        emit(
          warning('stale-result', escapeTerminalText(`${path} is not from this run, and is left as it is`)),
        )
      if (output === undefined) continue
      this.isComplete = false
      emit(warning('written-files', escapeTerminalText(`${name}: the program did not write ${path}`)))
    }
  }
}
