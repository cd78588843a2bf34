import { createHash } from 'node:crypto'
import { basename, isAbsolute, posix, resolve, sep } from 'node:path'
import { systemClock } from '@askee/core'
import type { SharedData } from '@askee/sandbox'
import type { ProgramFile } from '@askee/wasi'
import { usageError } from '../../exit.ts'
import { printable } from '../../terminal/output.ts'
import { withProgress } from '../../terminal/progress-line.ts'
import { expandInputs, statOf } from '../input-files.ts'
import { changedError, MAX_INPUT_BYTES } from '../inputs.ts'
import { MIB } from '../limits.ts'
import { readerOf } from './inputs.ts'
import { filesAt, type MountedFile, sameNameError, taskPathOf } from './task-paths.ts'

/** Files up to this size together travel inside each task's input, which volunteers of every version accept. */
export const INLINE_FILE_BYTES = 64 * 1024
/** Beyond this many named files, second names would crowd the task's folder and the image. */
const MAX_BASE_NAMES = 10_000
/** Version control folders hold history that nobody means to hand to volunteers. */
const PRIVATE_FOLDERS = ['.git', '.hg', '.svn']

export interface CommonFilesInit {
  /** Files, folders and patterns. */
  readonly names: readonly string[]
  /** A script and its modules. */
  readonly code?: readonly MountedFile[]
  /** The library of an interpreter. It is always shared data. */
  readonly library?: readonly MountedFile[] | undefined
  /** Left out of folders, because each run changes it. */
  readonly outputDir?: string | undefined
  readonly inlineBytes?: number
}

/** The files that every task of a run finds. */
export class CommonFiles {
  /** The files that travel inside each task's input. */
  readonly inline: readonly ProgramFile[]
  /** The user's files, each once. */
  readonly files: readonly MountedFile[]
  /** Whether to leave a file or folder out of a folder that is sent. */
  readonly skips: (source: string) => boolean
  readonly #created = systemClock.now()
  readonly #shared: readonly MountedFile[]
  /** The path in a task of each file and named folder, by its absolute path here. */
  readonly #paths = new Map<string, string>()
  /** The absolute path here, by the path in a task. */
  readonly #sources = new Map<string, string>()
  /** Named paths that differ in a task: absolute ones, and those that lead upwards. */
  readonly #moved: (readonly [typed: string, path: string])[] = []
  readonly #hasFolders: boolean

  /** @throws AskeeError `cli/usage` for a missing file, or two files with one path */
  static async find(init: CommonFilesInit): Promise<CommonFiles> {
    const folders: string[] = []
    const files = await expandInputs(init.names, (folder) => folders.push(folder))
    return new CommonFiles(files, folders, init)
  }

  private constructor(named: readonly string[], folders: readonly string[], init: CommonFilesInit) {
    const output = init.outputDir && resolve(init.outputDir)
    this.skips = (source) => source === output || PRIVATE_FOLDERS.includes(basename(source))
    const files = (init.code ?? []).filter(({ path, source }) => this.#add(path, source))
    const piped: ProgramFile[] = []
    for (const typed of [...named, ...folders]) {
      const [source, path] = [resolve(typed), taskPathOf(typed)]
      if (isAbsolute(typed) || typed.startsWith('..'))
        this.#moved.push([typed.endsWith(sep) ? typed.slice(0, -1) : typed, path || '.'])
      const isPipe = statOf(source)?.isFIFO() === true
      if (isPipe && this.#add(path, source)) piped.push({ path, bytes: readerOf(source)() })
      for (const file of isPipe ? [] : filesAt(source, path, this.skips))
        if (this.#add(file.path, file.source)) files.push(file)
      this.#paths.set(source, path || '.')
    }
    this.files = files
    this.#hasFolders = folders.length > 0
    const all = [...files, ...this.#baseNames(new Set(named.map((path) => resolve(path))))]
    const isSmall =
      all.reduce((sum, { path, size }) => sum + path.length + size, 0) <=
      (init.inlineBytes ?? INLINE_FILE_BYTES)
    this.inline = [
      ...(isSmall ? all : []).map(({ path, source }) => ({ path, bytes: readerOf(source)() })),
      ...piped,
    ]
    this.#shared = [...(isSmall ? [] : all), ...(init.library ?? [])]
  }

  /** @returns false if the task has this file already */
  #add(path: string, source: string): boolean {
    const known = this.#sources.get(path)
    if (known !== undefined && known !== source) throw sameNameError(path)
    this.#sources.set(path, source)
    if (!this.#paths.has(source)) this.#paths.set(source, path)
    return known === undefined
  }

  /** A named file is also in the task's own folder, where earlier versions put it, unless its name is ambiguous. */
  #baseNames(named: ReadonlySet<string>): MountedFile[] {
    if (named.size > MAX_BASE_NAMES) return []
    const topNames = new Set(this.files.map(({ path }) => path.split('/')[0]))
    const byName = Map.groupBy(
      this.files.filter(({ source }) => named.has(source)),
      ({ path }) => posix.basename(path),
    )
    return [...byName].flatMap(([path, [file, other]]) =>
      file && !other && !topNames.has(path) && this.#add(path, file.source) ? [{ ...file, path }] : [],
    )
  }

  /** The size of the user's files. */
  get bytes(): number {
    return this.files.reduce((sum, { size }) => sum + size, 0)
  }

  /** Whether a task has a file at this path. */
  has(path: string): boolean {
    return this.#sources.has(path)
  }

  /** The absolute path here of the file that a task has at this path, if there is one. */
  sourceOf(path: string): string | undefined {
    return this.#sources.get(path)
  }

  /** @throws AskeeError `cli/usage` if a shared file was changed during this command, so that its digest is outdated */
  assertUnchanged(): void {
    const now = systemClock.now()
    const changed = this.#shared.find(({ source }) => {
      const modified = Math.floor(statOf(source)?.mtimeMs ?? now)
      return modified > this.#created && modified <= now
    })
    if (changed !== undefined) throw changedError(changed.source)
  }

  /** Where a task finds the file or named folder with this absolute path, if it does. */
  pathOf(source: string): string | undefined {
    return this.#paths.get(source)
  }

  /** Rewrites an argument such as `/data/ref.fa` or `--db=../db/nt` to the path that it has in a task. */
  translate(word: string): string {
    const start = /^(?:--?[\w-]+=)?/.exec(word)?.[0] ?? ''
    const rest = word.slice(start.length)
    const [typed, path] = this.#moved.find(([one]) => rest === one || rest.startsWith(one + sep)) ?? []
    return typed === undefined ? word : start + path + rest.slice(typed.length).replaceAll(sep, '/')
  }

  /** The files as earlier versions put them into each input, by which their results are recognised; else undefined. */
  legacyInline(): ProgramFile[] | undefined {
    if (this.#hasFolders || this.files.length === 0 || this.bytes > MAX_INPUT_BYTES) return undefined
    return this.files.map(({ source }) => ({ path: basename(source), bytes: readerOf(source)() }))
  }

  /**
   * The image of the shared files, read from disk on demand; undefined if there are none.
   * @throws AskeeError `cli/usage` beyond the limits for shared data
   */
  async image(): Promise<SharedData | undefined> {
    const files = this.#shared
    if (files.length === 0) return undefined
    const { MAX_SHARED_BYTES, MAX_SHARED_FILES, sharedDataOf } = await import('@askee/sandbox')
    if (files.length > MAX_SHARED_FILES)
      throw usageError(`--files names ${files.length} files; a campaign shares at most ${MAX_SHARED_FILES}`)
    const firsts = new Map(files.map(({ source }, i) => [source, i] as const).reverse())
    const { index, offsets, size } = (await import('@askee/wasi')).layoutImage(
      files.map((file, i) => {
        const first = firsts.get(file.source) ?? i
        return first < i ? { ...file, sameAs: first } : file
      }),
    )
    if (size > MAX_SHARED_BYTES) {
      const largest = files.reduce((a, b) => (b.size > a.size ? b : a))
      throw usageError(
        `--files names ${Math.ceil(size / MIB)} MiB; a campaign shares at most ${MAX_SHARED_BYTES / MIB} MiB. The largest file is ${printable(largest.source)}`,
      )
    }
    const parts = [...firsts].map(([path, i]) => ({
      offset: offsets[i] ?? 0,
      path,
      size: files[i]?.size ?? 0,
    }))
    return sharedDataOf(size, [{ offset: 0, bytes: index }, ...parts])
  }
}

/** Changes with the name or the content of any file of the image. */
export function digestOfImage(image: SharedData): Promise<string> {
  return withProgress(async (progress) => {
    const hash = createHash('sha256')
    for (let at = 0; at < image.size; at += MIB) {
      progress.update(() => `${at / MIB} of ${Math.ceil(image.size / MIB)} MiB of shared files read`)
      hash.update(await image.read(at, MIB))
    }
    return hash.digest('hex')
  })
}
