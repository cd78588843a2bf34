import { createHash } from 'node:crypto'
import { basename, isAbsolute, posix, relative, resolve, sep } from 'node:path'
import { orUndefined, systemClock } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { MIB } from '@askee/core/units'
import type { SharedImageReader } from '@askee/sandbox'
import type { ProgramFile } from '@askee/wasi'
import { createFileChangedError } from '../campaign/inputs.ts'
import { usageError } from '../errors.ts'
import { type Emit, type JobContext, warning, withProgress } from '../events.ts'
import { fromRoot, tryStat } from './files.ts'
import { createInputReader } from './find.ts'
import { checkLinks } from './links.ts'
import { createNamesakeFinder, type NamesakeFinder } from './namesakes.ts'
import { expandInputs, listNamedPaths } from './patterns.ts'
import { listFoldersAbove, PrivateFiles, undoExpansions } from './private-files.ts'
import { createDuplicatePathError, type MountedFile, toTaskPath, walkFiles } from './task-paths.ts'
import { COMMAND_WORDING, FUNCTION_WORDING, type Wording } from './wording.ts'

/** Up to this total size, common files are embedded in each task's input. Unlike an image, that works with all Askee versions. */
export const MAX_INLINE_FILE_BYTES = 64 * 1024
/** Tasks also see each file of `--files` under its base name, but only up to this many files, to keep the image small. */
const MAX_BASE_NAMES = 10_000
/** Version control folders, which are never sent to volunteers. */
const PRIVATE_FOLDERS = ['.git', '.hg', '.svn']
/** Marks the folder in which the Python package has laid out a function's files. What is private was withheld before that. */
const FUNCTION_SCRIPT = '.askee/main.py'

/** Matches what the Python package adds to a function's files, except for the files among its items. */
const OWN_PATH = /^\.askee(?!-items\/)/

/** A file of a shared image. With `bytes`, its `source` is only a unique name, and is not read. */
export type ImageFile = MountedFile & { readonly bytes?: Uint8Array; readonly modified?: number | undefined }

export interface CommonFilesInit {
  /** The files, folders and glob patterns given with `--files`. */
  readonly names: readonly string[]
  /** The files and folders of `--absolute-files`. */
  readonly absolute?: readonly string[] | undefined
  /** The user's script and the local modules that it imports. */
  readonly code?: readonly MountedFile[]
  /** The modules that it may import, but that may hold a secret, by their paths below its folder. */
  readonly withheldCode?: readonly string[]
  /** The interpreter's standard library. It is always sent in the campaign's image, never inline. */
  readonly library?: readonly MountedFile[] | undefined
  /** The output folder. It is left out when a parent folder is sent to volunteers, because each run changes its content. */
  readonly outputDir?: string | undefined
  readonly inlineBytes?: number
  /** The files and folders of single tasks. Their links are checked together with those of `names`. */
  readonly inputs?: readonly string[]
  readonly followLinks?: boolean | undefined
  /** Whether the job itself has written a file in an earlier run. Such a file is left out too. */
  readonly isOwnOutput?: (path: string) => boolean
  /** Whether `names` is `files=` of a Python function: it has no patterns and no pipes, and a file has only one path. */
  readonly isFunction?: boolean
  /** Whether that path is its base name, as for a program that Python sends. */
  readonly hasBaseNames?: boolean
}

type Filter = (source: string) => boolean

const wordingOf = ({ isFunction }: CommonFilesInit): Wording =>
  isFunction ? FUNCTION_WORDING : COMMAND_WORDING

function createSkipFilter({ outputDir, isOwnOutput }: CommonFilesInit, isPrivate: Filter): Filter {
  const output = outputDir && resolve(outputDir)
  return (source) =>
    source === output ||
    PRIVATE_FOLDERS.includes(basename(source)) ||
    isOwnOutput?.(source) === true ||
    isPrivate(source)
}

/** The files that are available to every task of a run. */
export class CommonFiles {
  /** The files that are embedded in each task's input. */
  readonly inline: readonly ProgramFile[]
  /** The user's files, without duplicates. */
  readonly files: readonly MountedFile[]
  /** The paths in a task of the named folders from which no file is sent. */
  readonly emptyFolders: readonly string[]
  /** Those that are the script or its local modules. */
  readonly code: readonly MountedFile[]
  readonly withheldCode: readonly string[]
  /** The absolute paths of the single tasks' inputs. */
  readonly inputs: ReadonlySet<string>
  /** The user's files, at every path that they have in a task. */
  readonly mounted: readonly MountedFile[]
  /** The modification time of each of the user's files, by its path in a task. Code has none, and nor have Askee's own files. */
  readonly times: ReadonlyMap<string, number>
  /** Whether a file or subfolder is excluded when its parent folder is sent. */
  readonly skips: Filter
  /** Whether a local path is a withheld entry of a folder or pattern, or lies below one. It accesses no file. */
  readonly isWithheld: Filter
  readonly wording: Wording
  readonly findNamesake: NamesakeFinder
  /** The base names that tasks do not get, because they may mean another file. */
  readonly ambiguousNames = new Map<string, { source: string; namesake: string }>()
  readonly #created = systemClock.now()
  /** The user's files that are sent in the image. */
  readonly #shared: readonly MountedFile[]
  readonly #library: readonly MountedFile[]
  /** Maps the absolute local path of each file and named folder to its path in a task. */
  readonly #paths = new Map<string, string>()
  /** Maps each path in a task to its absolute local path. */
  readonly #sources = new Map<string, string>()
  /** Each absolute path or `../` path that the user typed, with `/` as separator, paired with the path at which a task sees the same file or folder. */
  readonly #moved: (readonly [typed: string, path: string])[] = []

  /** @throws AskeeError `cli/usage` for a missing file, a link that leads outside, or two files with one path */
  static async find(init: CommonFilesInit, context: JobContext): Promise<CommonFiles> {
    const folders: string[] = []
    const listed = init.isFunction
      ? init.names
      : await expandInputs(init.names, (folder) => folders.push(folder), context.root)
    // A result that is named outright is wanted, such as a model whose training continues.
    const named = new Set(init.names.map((name) => fromRoot(context.root, name)))
    const files = listed.filter((path) => named.has(path) || !init.isOwnOutput?.(path))
    const code = (init.code ?? []).map(({ source }) => source)
    const others = [...code, ...(init.inputs ?? []), ...(init.absolute ?? [])]
    const isStaged = init.names[0] === '.' && tryStat(fromRoot(context.root, FUNCTION_SCRIPT)) !== undefined
    const typed = init.isFunction
      ? { named: init.names, searched: [] }
      : listNamedPaths(init.names, context.root)
    // In the window, the user chooses each file.
    const given = context.inputRoot === undefined ? undoExpansions(typed) : typed
    const privateFiles = new PrivateFiles({ ...given, named: isStaged ? [] : [...given.named, ...others] })
    const examine = createSkipFilter(init, (source) => privateFiles.examine(source))
    const all = [...files, ...folders, ...others].filter((path) => !privateFiles.examine(path))
    if (init.followLinks !== true) checkLinks(all, examine, wordingOf(init), context)
    // This examines every entry, also behind a link. A folder that cannot be read is reported when it is sent.
    for (const path of isStaged ? [] : all)
      orUndefined(() => [...walkFiles(resolve(path), '', () => {}, examine)])
    await privateFiles.searchContents()
    const isSent = (path: string): boolean => !privateFiles.isWithheld(path)
    const common = new CommonFiles(files.filter(isSent), folders.filter(isSent), init, privateFiles, context)
    const withheld = privateFiles.list(context.root)
    const text = `these hidden or key-like files are withheld, so tasks do not see them: ${withheld}. If volunteers may read one, add its path to ${common.wording.files}`
    if (withheld !== '') context.emit(warning('skipped-path', text))
    return common
  }

  private constructor(
    named: readonly string[],
    folders: readonly string[],
    init: CommonFilesInit,
    privateFiles: PrivateFiles,
    { root, emit }: JobContext,
  ) {
    this.wording = wordingOf(init)
    this.code = init.code ?? []
    this.inputs = new Set(init.inputs?.map((path) => resolve(path)))
    this.findNamesake = createNamesakeFinder(init.inputs ?? [], root)
    this.withheldCode = init.withheldCode ?? []
    this.isWithheld = (source) => privateFiles.isWithheld(source)
    this.skips = createSkipFilter(init, this.isWithheld)
    const files = (init.code ?? []).filter(({ path, source }) => this.#add(path, source))
    const piped: ProgramFile[] = []
    for (const typed of [...named, ...folders]) {
      const [source, path] = [resolve(typed), init.hasBaseNames ? basename(typed) : toTaskPath(typed, root)]
      // `../a/.env` and `../b/.env` have one base name, but their folders bring them too.
      const isTaken = (this.sourceOf(path) ?? source) !== source
      if (isTaken && privateFiles.findNamedFolder(source) !== undefined) continue
      for (const one of new Set([typed, relative(root, source)]))
        if (isAbsolute(one) || one.startsWith('..'))
          this.#moved.push([one.replaceAll(sep, '/').replace(/\/$/, ''), path || '.'])
      const isPipe = !init.isFunction && tryStat(source)?.isFIFO() === true
      if (isPipe && this.#add(path, source)) piped.push({ path, bytes: createInputReader(source)() })
      for (const file of isPipe ? [] : walkFiles(source, path, emit, this.skips))
        if (this.#add(file.path, file.source)) files.push(file)
      this.#paths.set(source, path || '.')
    }
    this.files = files
    const parents = new Set(
      files.flatMap(({ path }) => [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index))),
    )
    this.emptyFolders = [...named, ...folders].flatMap((typed) => {
      const path = this.#paths.get(resolve(typed)) ?? '.'
      return path !== '.' && !parents.has(path) && !this.has(path) ? path : []
    })
    const all = init.isFunction
      ? files
      : [...files, ...this.#baseNames(new Set(named.map((path) => resolve(path))))]
    this.mounted = all
    const isSmall =
      !init.isFunction &&
      all.reduce((sum, { path, size }) => sum + path.length + size, 0) <=
        (init.inlineBytes ?? MAX_INLINE_FILE_BYTES)
    const absolute = (init.absolute ?? [])
      .flatMap((typed) => [...walkFiles(resolve(typed), posix.resolve(typed), emit, this.skips)])
      .filter(({ path, source }) => this.#add(path, source))
    this.files = [...files, ...absolute]
    const code = new Set(init.code?.map(({ path }) => path))
    this.times = new Map(
      [...all, ...absolute]
        .filter(({ path }) => !code.has(path) && !OWN_PATH.test(path))
        .map(({ path, source }) => [path, tryStat(source)?.mtimeMs ?? 0]),
    )
    this.inline = [
      ...(isSmall ? all : []).map(({ path, source }) => ({
        path,
        bytes: createInputReader(source)(),
        modified: this.times.get(path),
      })),
      ...piped,
    ]
    this.#shared = [...(isSmall ? [] : all), ...absolute]
    this.#library = init.library ?? []
  }

  /** Registers a local file at a path in the task. Returns false if the file was already registered at that path. */
  #add(path: string, source: string): boolean {
    const known = this.#sources.get(path)
    if (known !== undefined && known !== source) throw createDuplicatePathError(path)
    this.#sources.set(path, source)
    if (!this.#paths.has(source)) this.#paths.set(source, path)
    return known === undefined
  }

  /** Also shows tasks a named file `a/b.txt` as `b.txt`, if no other file is named so in a place where a task may mean it. */
  #baseNames(named: ReadonlySet<string>): MountedFile[] {
    if (named.size > MAX_BASE_NAMES) return []
    const topNames = new Set(this.files.map(({ path }) => path.split('/')[0]))
    const byName = Map.groupBy(
      this.files.filter(({ source }) => named.has(source)),
      ({ path }) => posix.basename(path),
    )
    return [...byName].flatMap(([path, [file, other]]) => {
      if (!file || other || topNames.has(path)) return []
      const { source } = file
      const namesake = this.findNamesake({ path, source })
      if (namesake !== undefined) this.ambiguousNames.set(path, { source, namesake })
      return namesake === undefined && this.#add(path, source) ? [{ ...file, path }] : []
    })
  }

  /** The total size of the user's files. */
  get bytes(): number {
    return this.files.reduce((sum, { size }) => sum + size, 0)
  }

  /** Whether a task has a file at this path. */
  has(path: string): boolean {
    return this.#sources.has(path)
  }

  /** Returns the absolute local path of the file that a task sees at `path`, if there is one. */
  sourceOf(path: string): string | undefined {
    return this.#sources.get(path)
  }

  /** @throws AskeeError `cli/usage` if a shared file was changed during this command, so that its digest is outdated */
  assertUnchanged(): void {
    const now = systemClock.now()
    const changed = [...this.#shared, ...this.#library].find(({ source }) => {
      const modified = Math.floor(tryStat(source)?.mtimeMs ?? now)
      return modified > this.#created && modified <= now
    })
    if (changed !== undefined) throw createFileChangedError(changed.source)
  }

  /** Returns the path at which a task sees a local file or folder, or undefined if it is not sent. */
  pathOf(source: string): string | undefined {
    return this.#paths.get(source)
  }

  /** Like `pathOf`, but also for a subfolder of a sent folder, and for a file that has appeared there since. */
  findPathOf(source: string): string | undefined {
    const sent = [source, ...listFoldersAbove(source)].find((one) => this.#paths.has(one))
    return sent && posix.join(this.#paths.get(sent) ?? '', relative(sent, source).replaceAll(sep, '/'))
  }

  /** Rewrites an argument such as `/data/ref.fa` or `--db=../db/nt` to the path that it has in a task. */
  translate(word: string): string {
    const start = /^(?:--?[\w-]+=)?/.exec(word)?.[0] ?? ''
    const rest = word.slice(start.length).replaceAll(sep, '/')
    const [typed, path] = this.#moved.find(([one]) => rest === one || rest.startsWith(`${one}/`)) ?? []
    return typed === undefined ? word : start + path + rest.slice(typed.length)
  }

  /**
   * The image of the shared files, read from disk on demand; undefined if there are none.
   * @param replaced other content of the same size for one local file
   * @param added files that do not affect any result, such as licenses. One is left out if the user has a file at its path
   * @throws AskeeError `cli/usage` beyond the limits for shared data
   */
  image(
    replaced?: { source: string; bytes: Uint8Array },
    added: readonly MountedFile[] = [],
  ): Promise<SharedImageReader | undefined> {
    const files = [...this.#shared, ...this.#library, ...added.filter(({ path }) => !this.has(path))]
    return assembleImage(
      files.map((file) => ({
        ...file,
        ...(file.source === replaced?.source && replaced),
        modified: this.times.get(file.path),
      })),
    )
  }

  /** Like {@link image}, but without the files' times, and with other files as the interpreter's library. */
  imageWithLibrary(library: readonly ImageFile[]): Promise<SharedImageReader | undefined> {
    return assembleImage([...this.#shared, ...library])
  }
}

async function assembleImage(files: readonly ImageFile[]): Promise<SharedImageReader | undefined> {
  if (files.length === 0) return undefined
  const { MAX_SHARED_BYTES, MAX_SHARED_FILES, assembleSharedData } = await import('@askee/sandbox')
  if (files.length > MAX_SHARED_FILES)
    throw usageError(`--files names ${files.length} files; a job shares at most ${MAX_SHARED_FILES}`)
  const firsts = new Map(files.map(({ source }, i) => [source, i] as const).reverse())
  const { index, offsets, size } = (await import('@askee/wasi')).computeImageLayout(
    files.map(({ path, source, size, modified }, i) => {
      const first = firsts.get(source) ?? i
      return { path, size, modified, ...(first < i && { sameAs: first }) }
    }),
  )
  if (size > MAX_SHARED_BYTES) {
    const largest = files.reduce((a, b) => (b.size > a.size ? b : a))
    throw usageError(
      `--files names ${Math.ceil(size / MIB)} MiB; a job shares at most ${MAX_SHARED_BYTES / MIB} MiB. The largest file is ${escapeTerminalText(largest.source)}`,
    )
  }
  const parts = [...firsts].map(([path, i]) => {
    const { bytes, size } = files[i] as ImageFile
    return { offset: offsets[i] ?? 0, ...(bytes === undefined ? { path, size } : { bytes }) }
  })
  return assembleSharedData(size, [{ offset: 0, bytes: index }, ...parts])
}

/** Returns a digest that covers the names and contents of all files in the image. */
export function hashSharedImage(image: SharedImageReader, emit: Emit): Promise<string> {
  return withProgress(emit, async (progress) => {
    const hash = createHash('sha256')
    for (let at = 0; at < image.size; at += MIB) {
      progress({ step: 'read-shared', done: at, total: image.size })
      hash.update(await image.read(at, MIB))
    }
    return hash.digest('hex')
  })
}
