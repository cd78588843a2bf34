/** Remembers the files that `--results` and `--return` wrote, so that a repeated job does not take them for inputs. */
import { appendFileSync, readdirSync, readFileSync } from 'node:fs'
import { basename, join, relative, resolve } from 'node:path'
import { digestOf, orUndefined } from '@askee/core'
import { z } from 'zod'
import type { JobContext } from '../events.ts'

/** One JSON entry a line. Several commands may append at once. */
const FILE = '.askee-copies.jsonl'
/** A line that marks a record as younger than its folder's results. */
const LATE_START = '{"isLate":true}'

/** Paths are relative to the record's folder. `input` and `values` identify the task. */
const entrySchema = z.object({
  pattern: z.string(),
  path: z.string(),
  digest: z.string(),
  input: z.string().nullable(),
  values: z.array(z.string()),
})
type Entry = z.output<typeof entrySchema>

interface Task {
  readonly input: { readonly path: string | null }
  readonly cells: readonly { readonly text: string }[]
}

export interface PlanningContext extends JobContext {
  readonly copies?: CopyRecord
}

/**
 * A file counts as a job's own copy only if one of its patterns wrote it for one of its tasks, and it is unchanged. So the next
 * step of a pipeline can read it, and a file that the user has edited is protected like any input.
 */
export class CopyRecord {
  /** Whether the folder was in use before the record began, so that the record may lack copies. */
  readonly isLate: boolean
  readonly #folder: string
  readonly #lines: Set<string>
  /** The entries of this job's patterns, by absolute path. */
  readonly #entries: ReadonlyMap<string, Entry[]>
  /** The digest and absolute path of every copy, whatever its pattern. */
  readonly #versions: Set<string>
  /** The files that this run has written. A task's folder may be read again after its result has arrived. */
  readonly #written = new Set<string>()
  readonly #digests = new Map<string, string | undefined>()

  constructor(folder: string, patterns: readonly string[]) {
    this.#folder = resolve(folder)
    const text = patterns.length > 0 ? orUndefined(() => readFileSync(join(folder, FILE), 'utf8')) : undefined
    this.#lines = new Set(text?.split('\n'))
    const entries = [...this.#lines].flatMap(
      (line) => orUndefined(() => entrySchema.parse(JSON.parse(line))) ?? [],
    )
    this.#versions = new Set(entries.map(({ digest, path }) => `${digest} ${resolve(folder, path)}`))
    const own = entries.filter(({ pattern }) => patterns.includes(pattern))
    this.#entries = Map.groupBy(own, ({ path }) => resolve(folder, path))
    this.isLate =
      patterns.length > 0 && text === undefined
        ? orUndefined(() => readdirSync(folder))?.[0] !== undefined
        : this.#lines.has(LATE_START)
  }

  /** Records a copy before it is written. If that fails, the copy only counts as the user's file. */
  add(task: Task, pattern: string, path: string, bytes: Uint8Array): void {
    const entry: Entry = {
      pattern,
      path: relative(this.#folder, path),
      digest: digestOf(bytes),
      ...this.#identify(task),
    }
    this.#written.add(path)
    this.#versions.add(`${entry.digest} ${path}`)
    if (this.isLate) this.#append(LATE_START)
    this.#append(JSON.stringify(entry))
  }

  /** Whether any job wrote the present content of the file at this absolute path. */
  hasWritten(path: string): boolean {
    return this.#versions.has(`${orUndefined(() => digestOf(readFileSync(path)))} ${path}`)
  }

  /** Removes the files that are copies for another of these inputs. */
  withoutCopies(files: readonly string[], folders: readonly string[]): readonly string[] {
    if (this.#entries.size === 0) return files
    const inputs = new Set<string | null>([...files, ...folders].map((path) => relative(this.#folder, path)))
    return files.filter((path) => !this.#isCopy(path, ({ input }) => inputs.has(input)))
  }

  /** Whether a parameter's value names its task's own copy, as with `--return {output}`. */
  isCopyForValue(path: string, parameter: number, value: string): boolean {
    return this.#isCopy(path, ({ values }) => values[parameter] === value)
  }

  /** Returns a predicate for records like this one, and for the copies of these tasks. */
  createFilter(tasks: readonly Task[]): (path: string) => boolean {
    const known = new Set(
      this.#entries.size === 0 ? [] : tasks.map((task) => JSON.stringify(this.#identify(task))),
    )
    return (path) =>
      basename(path) === FILE ||
      this.#written.has(path) ||
      this.#isCopy(path, ({ input, values }) => known.has(JSON.stringify({ input, values })))
  }

  #append(line: string): void {
    if (this.#lines.has(line)) return
    this.#lines.add(line)
    orUndefined(() => appendFileSync(join(this.#folder, FILE), `\n${line}`))
  }

  #identify({ input, cells }: Task): Pick<Entry, 'input' | 'values'> {
    return { input: input.path && relative(this.#folder, input.path), values: cells.map(({ text }) => text) }
  }

  #isCopy(path: string, isOwn: (entry: Entry) => boolean): boolean {
    const entries = this.#entries.get(resolve(path))?.filter(isOwn) ?? []
    if (entries.length > 0 && !this.#digests.has(path))
      this.#digests.set(
        path,
        orUndefined(() => digestOf(readFileSync(path))),
      )
    return entries.some(({ digest }) => digest === this.#digests.get(path))
  }
}
