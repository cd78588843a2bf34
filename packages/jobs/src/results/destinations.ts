/** Copies results to the paths that `--results` and `--return` name. The output folder remains the record of the job. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join, resolve, sep } from 'node:path'
import { orUndefined, renameWithRetrySync, syncFiles } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { type Emit, type ResultEvent, warning } from '../events.ts'
import { tryStat } from '../inputs/files.ts'
import { tryRealPath } from '../inputs/links.ts'
import type { JobDefinition } from '../planning/combinations.ts'
import type { TaskCommandBuilder } from '../planning/invocation.ts'
import type { CopyRecord } from './copy-record.ts'
import { PART_FILE, writeResultFile } from './outputs.ts'
import { OutsideFiles } from './outside-files.ts'

export class ResultDestinations {
  /** Whether every successful task has written the files that `--return` names. */
  isComplete = true
  readonly #invocation: TaskCommandBuilder
  readonly #jobs: readonly JobDefinition[]
  readonly #root: string
  readonly #record: CopyRecord
  readonly #outside: OutsideFiles
  /** The indexes of the tasks whose files this run has written. */
  readonly #written = new Set<number>()

  /**
   * @param sources the files that the job reads
   * @throws AskeeError `cli/usage` if a destination is outside its pattern's folder, or is a folder, a source, another result's
   * destination, or a file that {@link OutsideFiles} protects
   */
  constructor(
    invocation: TaskCommandBuilder,
    jobs: readonly JobDefinition[],
    sources: string[],
    root: string,
    record: CopyRecord,
    emit: Emit,
    outputDir: string | undefined,
  ) {
    this.#record = record
    this.#invocation = invocation
    this.#jobs = jobs
    this.#root = root
    const read = new Set(sources.map(tryRealPath).filter(Boolean))
    const taken = new Set<string>()
    const destinations = jobs.flatMap((job) => invocation.destinationsOf(job))
    const isInside = (path: string, folder: string): boolean =>
      resolve(root, path).startsWith(join(resolve(root, folder), sep))
    for (const { path, pattern, folder, chosenFolder = folder } of destinations) {
      const target = resolve(root, path)
      const problem =
        (taken.has(foldCase(target)) &&
          'is named for several results. Add a placeholder that differs, such as {#}') ||
        (read.has(tryRealPath(target)) &&
          'is an input of the job, and would be overwritten. If it is an earlier result, move or delete it') ||
        ((/[/\\]$/.test(path) || tryStat(target)?.isFile() === false) &&
          'must name a file, as in out/{/.}.txt') ||
        (!isInside(path, folder) &&
          !isInside(path, chosenFolder) &&
          `is outside the folder that ${escapeTerminalText(pattern)} names: a value is empty, absolute or contains ".."`)
      if (problem) throw usageError(`${escapeTerminalText(path)} ${problem}`)
      taken.add(foldCase(target))
    }
    const outside = destinations.filter(({ path, folder }) => !isInside(path, folder))
    this.#outside = new OutsideFiles(outside, record, { root, outputDir, emit })
  }

  /** Makes the written files survive a power cut. Tools such as make take their existence for success. */
  sync(): Promise<void> {
    const destinations = [...this.#written].flatMap((index) =>
      this.#invocation.destinationsOf(this.#jobs[index] as JobDefinition),
    )
    return syncFiles(destinations.map(({ path }) => resolve(this.#root, path)))
  }

  /** Writes a successful result atomically, unless the file has that content. Removes only files whose result this run takes back. */
  update({ index, name, failure, read }: ResultEvent, emit: Emit): void {
    const isWritten = this.#written.delete(index)
    if (failure === undefined && !isWritten) return
    if (failure === null) this.#written.add(index)
    const output = failure === null ? read() : undefined
    const job = this.#jobs[index] as JobDefinition
    for (const { path, pattern, file } of this.#invocation.destinationsOf(job)) {
      const target = resolve(this.#root, path)
      const bytes =
        file === undefined ? output?.stdout : output?.files.find((one) => one.path === file)?.bytes
      if (bytes !== undefined) {
        this.#record.add(job, pattern, target, bytes)
        if (this.#outside.has(target)) this.#outside.record.add(job, pattern, target, bytes)
        if (hasContent(target, bytes)) continue
        const part = join(dirname(target), PART_FILE)
        mkdirSync(dirname(target), { recursive: true })
        writeResultFile(part, bytes)
        this.#outside.backUp(target, emit)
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

function hasContent(path: string, bytes: Uint8Array): boolean {
  return (
    tryStat(path)?.size === bytes.byteLength && orUndefined(() => readFileSync(path).equals(bytes)) === true
  )
}

/** On Windows and macOS, names that differ only in case are usually one file. */
function foldCase(path: string): string {
  return ['win32', 'darwin'].includes(process.platform) ? path.normalize().toLowerCase() : path
}
