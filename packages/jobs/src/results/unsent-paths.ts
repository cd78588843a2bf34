/**
 * Finds the paths and variables that a task has missed although this computer has them, for programs, scripts and functions.
 *
 * The paths come from volunteers. They are only tested and listed, never opened, and never on a network. A volunteer may also
 * invent one, so no message advises sending a path that looks private.
 */
import { lstatSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, dirname, extname, join, parse, posix, relative, resolve, sep } from 'node:path'
import { getOrInsert, orUndefined, shellQuote } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import type { TaskReport } from '@askee/wasi'
import type { CommonFiles } from '../inputs/common-files.ts'
import { tryRealPath } from '../inputs/links.ts'
import { packageOf } from '../inputs/private-files.ts'
import { mayBePrivate } from '../inputs/secrets.ts'
import { isWithin, type MountedFile } from '../inputs/task-paths.ts'
import { findSourceRoot } from '../python/aliases.ts'
import { createPathMatcher, LocalListings } from './local-listing.ts'
import { isOutputFolder } from './record.ts'
import { createPathGuard } from './testable-paths.ts'

/** A task reports no more paths. */
export const MAX_REPORTED_PATHS = 10_000
/** The home folder of a script or function. */
const TASK_HOME = '/home'
/** The folders that every task has. */
const STANDARD_FOLDERS = [TASK_HOME, '/tmp']
/** The folder of a function's task with the modules that are sent. */
const CODE_FOLDER = '.askee'
const CODE = /\.(?:py|pyc|ipynb|wasm)$/
/** A task may have some of these entries as its own files. */
const MAX_UNSENT_ENTRIES = 1000
const MAX_MOVED_FILES = 10_000
/** How many causes one failure names. */
const MAX_CAUSES = 3
/** A volunteer may report any text as a name. */
const VARIABLE_NAME = /^[A-Za-z_]\w*$/
/** Python reports this as the pattern of a listing that seeks only modules. */
const MODULE_PATTERN = ':modules'
/** Python reports this name if code lists the variables. */
const ALL_VARIABLES = 'os.environ'
const CREATED = 'The task then created it. If it is an old output, move it away'
const CAUTION =
  "A volunteer's task reported this path. It may hold secrets, and volunteers can read what is sent"
const WITHHELD = 'is withheld because it may hold secrets. If volunteers may read it,'

/** Where a job's code is on this computer. */
export type JobCode =
  | { readonly type: 'program' }
  | { readonly type: 'script'; readonly folder: string }
  | {
      readonly type: 'function'
      /** The folder of the script that has sent the function. */
      readonly folder: string
      /** The files of its modules and packages, by their paths below the task's folder of code. */
      readonly sent: readonly string[]
      readonly withheld: readonly string[]
    }

/** What a single task has besides the common files. */
export interface TaskFiles {
  /** The local path of its input. */
  readonly input?: string | null
  /** The paths in the task of its input and attached files or folders. */
  readonly own?: readonly string[]
  /** The local folder of each `askee.File` in a function's item, by its path in the task. */
  readonly itemFolders?: ReadonlyMap<string, string>
  readonly created: readonly string[]
}

/** The local paths that a path in a task may stand for. */
interface Candidates {
  /** Below the folders from which the task's files come. */
  readonly translated: readonly string[]
  readonly literal: string | undefined
  readonly inHome: string | undefined
  /** A task works in the root folder, which is its own parent. So `Path("../data").resolve()` is `/data` there. */
  readonly above: readonly string[]
}

/** Compares the reports of one job's tasks with this computer's files. */
export class UnsentPaths {
  readonly #root: string
  readonly #common: CommonFiles
  readonly #code: JobCode
  readonly #mayTest: (path: string) => boolean
  /** Whether the user has declared a local path, or a variable's name, absent. */
  readonly #isAbsent: (path: string) => boolean
  readonly #listings = new LocalListings((path) => this.#mayReport(path))
  /** For each folder that every task has, the local folders that its files come from. */
  readonly #folders = new Map<string, Set<string>>()
  /** The paths in a task of a function's code files and their folders. */
  readonly #codePaths: ReadonlySet<string>
  /** The folder of a script outside the working directory. Its tasks have it as their own folder. */
  readonly #scriptFolder: string | undefined
  /** The files that a task has in or below its own folder, but this computer has elsewhere. */
  readonly #moved: readonly MountedFile[]
  /** The first entries that were not sent, by a folder's path in a task and here. */
  readonly #unsentEntries = new Map<string, { entries: readonly string[]; isWhole: boolean }>()
  /** The result of `#explainMoved`, by pattern. */
  readonly #intruders = new Map<string, string | undefined>()
  /** Whether the present `judge` has examined only a part of a listing. */
  #isTruncated = false

  /** @param absent the patterns of the option `absent` */
  constructor(root: string, common: CommonFiles, code: JobCode, absent: readonly string[] = []) {
    this.#root = resolve(root)
    this.#isAbsent = createAbsenceTest(this.#root, absent)
    this.#common = common
    this.#code = code
    // A compiled program's settings are its own, while Python's libraries search for theirs.
    this.#mayTest = createPathGuard(this.#root, code.type === 'program')
    const sent = code.type === 'function' ? code.sent : []
    this.#codePaths = new Set(sent.flatMap((path) => withFolders(`${CODE_FOLDER}/${path}`)))
    this.#scriptFolder =
      code.type === 'script' && !isWithin(code.folder, this.#root) ? code.folder : undefined
    const homes = [this.#root, ...(this.#scriptFolder ? [this.#scriptFolder] : [])]
    this.#moved = common.mounted
      .filter(({ path, source }) => !CODE.test(path) && homes.every((home) => source !== resolve(home, path)))
      .slice(0, MAX_MOVED_FILES)
    for (const file of common.files) {
      const base = findSourceRoot(file)
      if (base === undefined) continue
      for (const folder of withFolders(file.path).slice(0, -1))
        getOrInsert(this.#folders, folder, () => new Set<string>()).add(base)
    }
  }

  get isForProgram(): boolean {
    return this.#code.type === 'program'
  }

  /**
   * Returns why a task's result must be rejected, as in "looked for a.csv, which …", or undefined if it lacked nothing.
   * @param report its `variables` must be only those that are set on this computer
   */
  judge(report: TaskReport, files: TaskFiles): string | undefined {
    this.#isTruncated = false
    this.#listings.renewBudget()
    const causes = new Set<string>()
    for (const cause of this.#listCauses(report, files))
      if (cause !== undefined && causes.add(cause).size === MAX_CAUSES) break
    if (causes.size === 0) return this.#explainTruncation(report)
    const remedy = `if tasks should lack it, name it in ${this.#common.wording.absent}`
    return escapeTerminalText(`${[...causes].join('; it also ')}; ${remedy}`)
  }

  #explainTruncation({ missed = [], listed = [] }: TaskReport): string | undefined {
    const isTruncated = this.#isTruncated || missed.length + listed.length >= MAX_REPORTED_PATHS
    if (!isTruncated || this.#isAbsent(join(this.#root, '*'))) return undefined
    return `missed or listed too many paths to check whether you have one that was not sent. If tasks have all that they need, name '*' in ${this.#common.wording.absent}`
  }

  *#listCauses(report: TaskReport, files: TaskFiles): Generator<string | undefined> {
    const { missed = [], listed = [], moved = [], variables = [] } = report
    for (const path of missed) {
      const text = this.#explainPackageFile(path) ?? this.#explainMissed(path, files)
      yield text && files.created.includes(toTaskName(path)) ? `${text}. ${CREATED}` : text
    }
    for (const path of listed) yield this.#explainListed(path, files)
    for (const name of moved) yield this.#explainBaseName(name)
    for (const name of variables) yield this.#explainVariable(name)
  }

  #explainVariable(name: string): string | undefined {
    if (this.#isAbsent(join(this.#root, name))) return undefined
    if (name === ALL_VARIABLES)
      return `listed or copied ${name}, which in a task lacks the variables of this computer. Read each variable by its name`
    if (!VARIABLE_NAME.test(name)) return undefined
    return `read the environment variable ${name}, which is set on this computer but was not sent. If volunteers may see its value, ${this.#common.wording.sendVariable(name)}`
  }

  /** A file from outside the working directory has no other name in a task, so it counts only if it hides a local one. */
  #explainBaseName(name: string): string | undefined {
    const source = this.#common.sourceOf(name)
    if (source === undefined || this.#isAbsent(join(this.#root, name))) return undefined
    const local = tryRealPath(join(this.#root, name))
    const isInside = isWithin(source, this.#root)
    if (local === tryRealPath(source) || (local === undefined && !isInside)) return undefined
    const start = `used ${name}, which in a task is the file from ${this.#quote(source)}`
    if (local === undefined) return `${start}, although this folder has no ${name}. Use the file's own path`
    const remedy = isInside ? this.#advise(local, this.#common.wording.addFile(name)) : 'Rename one of them'
    return `${start}, and not this folder's ${name}. ${remedy}`
  }

  /** Describes a withheld file of a function's package, or a subfolder that has one. */
  #explainPackageFile(reported: string): string | undefined {
    const path = reported.split(`${CODE_FOLDER}/`)[1]
    if (this.#code.type !== 'function' || !path?.includes('/')) return undefined
    if (!this.#code.withheld.some((one) => `${one}/`.startsWith(`${path}/`))) return undefined
    if (this.#isAbsent(join(this.#root, path))) return undefined
    const { quote, nameModule } = this.#common.wording
    return `looked for ${quote(path)}, which ${WITHHELD} ${nameModule(packageOf(path))}`
  }

  #explainMissed(reported: string, { input, own = [], itemFolders }: TaskFiles): string | undefined {
    if (STANDARD_FOLDERS.includes(reported)) return undefined
    if (reported === this.#root && !this.#isAbsent(reported))
      return `looked for the folder ${this.#quote(reported)} by its absolute path, which a task lacks. Use the relative path`
    const name = toRelative(reported)
    const unclear = this.#explainBareName(name, own.includes(name) ? undefined : input)
    if (unclear !== undefined) return unclear
    const candidates = this.#locate(reported)
    const { translated, literal, inHome, above } = candidates
    // A task has its input `scans/a.png` as `a.png`, so it seeks `scans/a.json` as `a.json`.
    const isBesideInput = input && !name.includes('/') && name.startsWith(`${parse(input).name}.`)
    const besideInput = isBesideInput ? join(dirname(input), name) : undefined
    const itemFolder = itemFolders?.get(posix.dirname(name))
    const besideItem = itemFolder && join(itemFolder, basename(name))
    // `lstat` does not follow a link, which may lead anywhere.
    const path = [besideItem, ...translated, besideInput, literal, inHome, ...above].find(
      (one) => one && this.#mayReport(one) && orUndefined(() => lstatSync(one)),
    )
    if (path === undefined) return undefined
    const start = `looked for ${this.#quote(path)}, which`
    if (this.#common.isWithheld(path)) return `${start} ${this.#describeWithheld()}`
    if (this.#common.inputs.has(path) && path !== input)
      return `${start} is another task's input. To name each task's own input, write {} in its place. If all tasks should read this one, add it to ${this.#common.wording.files}`
    if (path === besideItem)
      return `${start} was not sent. ${this.#advise(path, 'Add it to the item as an askee.File')}`
    const sentAs = this.#common.findPathOf(path)
    const [problem, remedy] =
      sentAs !== undefined && sentAs !== name
        ? ['not at that path in a task', `Use the relative path ${this.#common.wording.quote(sentAs)}`]
        : ['was not sent', this.#describeHowToSend(path, name, candidates)]
    return `${start} exists on this computer but ${problem}. ${this.#advise(path, remedy)}`
  }

  /** Describes a name by which each task means another file, so that sharing one of them is no remedy. */
  #explainBareName(name: string, pipedInput: TaskFiles['input']): string | undefined {
    if (this.#isAbsent(join(this.#root, name))) return undefined
    if (pipedInput && name === basename(pipedInput))
      return `looked for ${name}, but has that file only as its standard input. Put {} among the arguments, as in -- {}`
    const { source, namesake } = this.#common.ambiguousNames.get(name) ?? {}
    if (source === undefined || namesake === undefined || dirname(namesake) === this.#root) return undefined
    return `looked for ${name}, which may be ${this.#quote(source)} or ${this.#quote(namesake)}. Pass each task the path of its file as an argument`
  }

  #describeHowToSend(path: string, name: string, { literal, inHome }: Candidates): string {
    const add = (sent: string): string => this.#common.wording.addFile(this.#show(sent))
    if (path !== literal) {
      const remedy = add(this.#topToSend(path, name))
      return path === inHome
        ? `${remedy}, and use a relative path: a task's home folder is ${TASK_HOME}`
        : remedy
    }
    // A function finds a sent file at its absolute path too.
    if (this.#code.type === 'function') return add(path)
    return isWithin(path, this.#root)
      ? `${add(path)}, and use that relative path`
      : `Add --absolute-files ${shellQuote(path)}`
  }

  /** @param reported a folder, or a folder and the pattern of a glob, as in `data//*.csv` */
  #explainListed(reported: string, { own = [], created }: TaskFiles): string | undefined {
    const [, listed = reported, pattern] = /^(.+)\/\/(.+)$/s.exec(reported) ?? []
    const inTask = toTaskName(listed)
    const module =
      pattern === undefined || pattern === MODULE_PATTERN ? this.#findWithheldModule(inTask) : undefined
    if (module !== undefined) {
      const { quote, nameModule } = this.#common.wording
      return `listed a folder of modules, but ${quote(module)} ${WITHHELD} ${nameModule(packageOf(module))}`
    }
    if (pattern === MODULE_PATTERN) return undefined
    if (own.some((path) => `${inTask}/`.startsWith(`${path}/`))) return undefined
    const ownPaths = new Set([...own, ...created])
    const ownFolders = new Set([...ownPaths].flatMap(withFolders))
    const isOwn = (path: string): boolean =>
      ownFolders.has(path) || withFolders(path).some((one) => ownPaths.has(one))
    for (const folder of this.#locateFolder(listed)) {
      const entries = this.#findUnsentEntries(inTask, folder, pattern)
      const entry = entries.find((one) => !isOwn(posix.join(inTask, one)))
      if (entry === undefined) continue
      const what = pattern === undefined ? this.#show(folder) : join(this.#show(folder), pattern)
      const shown = what === '.' ? 'its folder' : this.#common.wording.quote(what)
      return `listed ${shown}, but ${this.#describeEntry(join(folder, entry))}`
    }
    if (toRelative(listed) !== '.') return undefined
    return getOrInsert(this.#intruders, pattern ?? '*', () => this.#explainMoved(pattern ?? '*'))
  }

  /** Returns the path, below a folder of `sys.path`, of a withheld module that this folder of a task lacks. */
  #findWithheldModule(inTask: string): string | undefined {
    const code = this.#code
    const [withheld, home] =
      code.type === 'function'
        ? [code.withheld, CODE_FOLDER]
        : [this.#common.withheldCode, posix.dirname(this.#common.code[0]?.path ?? '')]
    return withheld.find((path) => {
      const isMissing = path.endsWith('.py') && !this.#common.has(posix.join(home, path))
      return (
        isMissing &&
        posix.dirname(posix.join(home, path)) === posix.normalize(inTask) &&
        !this.#isAbsent(join(this.#root, path))
      )
    })
  }

  #describeEntry(path: string): string {
    if (this.#common.isWithheld(path)) return `${this.#quote(path)} ${this.#describeWithheld()}`
    const { files, quote } = this.#common.wording
    const sentAs = this.#common.findPathOf(path)
    if (sentAs !== undefined)
      return `${this.#quote(path)} is not there in a task. Use the relative path ${quote(sentAs)}`
    return `${this.#quote(path)} was not sent. ${this.#advise(path, `Add what it should find there to ${files}`)}`
  }

  #describeWithheld(): string {
    return `${WITHHELD} add this path to ${this.#common.wording.files}`
  }

  /** Describes a path that a listing of the task's folder shows, but one of the working directory does not. */
  #explainMoved(pattern: string): string | undefined {
    const matches = createPathMatcher(pattern)
    const moved = this.#moved.find(
      ({ path }) => withFolders(path).some(matches) && !this.#isAbsent(join(this.#root, path)),
    )
    // A pattern that matches nothing here was written for the task's folder.
    if (moved === undefined || this.#listings.find(this.#root, pattern).next().done) return undefined
    const { files, quote } = this.#common.wording
    const [top = '', ...below] = moved.path.split('/')
    const source = resolve(moved.source, ...below.map(() => '..'))
    const remedy = isWithin(source, this.#root)
      ? `Name that file's folder in ${files} instead`
      : 'Move it below the working directory, or narrow the search'
    return `listed its folder, where a task also has ${quote(top)}, which is sent from ${this.#quote(source)}. ${remedy}`
  }

  /** Returns the paths in a local folder that match, but that no task has. Code counts only if the pattern may be meant for it. */
  #findUnsentEntries(inTask: string, folder: string, pattern: string | undefined): readonly string[] {
    const countsCode = pattern !== undefined && (this.#code.type !== 'function' || CODE.test(pattern))
    const isSent = (entry: string): boolean => {
      const [path, local] = [posix.join(inTask, entry), join(folder, entry)]
      if (this.#common.has(path) || this.#folders.has(path) || this.#codePaths.has(path)) return true
      // A package's tests are never sent, and a sent folder may have gained the job's results since.
      if (this.#codePaths.has(inTask) && entry.split('/').includes('tests')) return true
      return this.#common.findPathOf(local) === path && !this.#common.isWithheld(local)
    }
    const search = () => {
      const found = this.#listings
        .find(folder, pattern ?? '*')
        .filter((one) => countsCode || !CODE.test(one))
        // A pattern may be meant for the results of another job.
        .filter((one) => pattern !== undefined || isSent(one) || !isOutputFolder(join(folder, one)))
      const { sent = [], unsent = [] } = Object.groupBy(found, (entry) => (isSent(entry) ? 'sent' : 'unsent'))
      // If `a.csv` was sent, `b.csv` is more likely to be needed than `README.md`, so it comes first.
      const suffixes = new Set(sent.map((entry) => extname(entry)))
      const rank = (entry: string): number => Number(!suffixes.has(extname(entry)))
      const entries = unsent.sort((a, b) => rank(a) - rank(b)).slice(0, MAX_UNSENT_ENTRIES)
      return { entries, isWhole: !this.#listings.isExhausted }
    }
    const { entries, isWhole } = getOrInsert(
      this.#unsentEntries,
      JSON.stringify([inTask, folder, pattern]),
      search,
    )
    this.#isTruncated ||= !isWhole
    return entries
  }

  #locate(reported: string): Candidates {
    const name = toRelative(reported)
    const [top = '', ...rest] = name.split('/')
    const code = this.#code
    // A module that was sent has looked beside its own file.
    if (code.type === 'function' && top === CODE_FOLDER)
      return { translated: [resolve(code.folder, ...rest)], literal: undefined, inHome: undefined, above: [] }
    const bases = new Set([...(this.#folders.get(top) ?? []), this.#root, this.#scriptFolder ?? this.#root])
    const literal = reported.startsWith('/') ? resolve(reported) : undefined
    const mayBeAbove = code.type !== 'program' && literal && this.#mayTest(literal) && name !== '.'
    return {
      translated: [...bases].map((base) => resolve(base, name)),
      literal,
      inHome: reported.startsWith(`${TASK_HOME}/`)
        ? join(homedir(), reported.slice(TASK_HOME.length))
        : undefined,
      above: mayBeAbove ? [code.folder, this.#root].map((base) => resolve(base, '..', name)) : [],
    }
  }

  /** Returns the local folders that a listed folder may stand for. */
  #locateFolder(listed: string): string[] {
    const { translated, literal, inHome, above } = this.#locate(listed)
    // A task may have created a folder that this computer has elsewhere.
    const mayBeCreated = !STANDARD_FOLDERS.includes(listed) && !this.#folders.has(toTaskName(listed))
    const elsewhere = (mayBeCreated ? [literal, inHome, ...above] : []).flatMap((one) =>
      one === undefined || isWithin(this.#root, one) || this.#common.findPathOf(one) ? [] : one,
    )
    return [...translated, ...elsewhere].filter(this.#mayTest)
  }

  /** Outside the working directory, a path is sent under its base name. A task thus gets `data/a.csv` only with all of `data`. */
  #topToSend(path: string, name: string): string {
    const parts = name.split('/').filter((part) => part !== '..')
    if (isWithin(path, this.#root) || !path.endsWith(parts.join(sep))) return path
    return resolve(path, ...parts.slice(1).map(() => '..'))
  }

  /** Whether a task may lack a path. The job's own results and version control do not count. */
  #mayReport(path: string): boolean {
    return (
      this.#mayTest(path) &&
      !this.#isAbsent(path) &&
      (this.#common.isWithheld(path) || !this.#common.skips(path))
    )
  }

  /** Returns the remedy, or a caution if following it might publish a secret or a whole project. */
  #advise(path: string, remedy: string): string {
    // Some file systems ignore case.
    const holdsTooMuch = [this.#root, homedir(), ...STANDARD_FOLDERS].some((one) =>
      isWithin(one.toLowerCase(), path.toLowerCase()),
    )
    return holdsTooMuch || mayBePrivate(this.#show(path)) ? CAUTION : remedy
  }

  #show(path: string): string {
    return isWithin(path, this.#root) ? relative(this.#root, path) || '.' : path
  }

  #quote(path: string): string {
    return this.#common.wording.quote(this.#show(path))
  }
}

/** Returns those of a task's missed variables that may have a value here. */
export function selectSetVariables(missed: readonly string[], set: readonly string[]): string[] {
  return missed.filter((name) => name === ALL_VARIABLES || set.includes(name))
}

/** Lists the data files that tasks see under their base names, although those are not their paths in the working directory. */
export function listMovedFiles({ mounted }: CommonFiles, root: string): MountedFile[] {
  return mounted.filter(
    ({ path, source }) => !path.includes('/') && !CODE.test(path) && source !== resolve(root, path),
  )
}

/** Returns a test of whether an absolute path, or a folder above it, matches one of the patterns. */
export function createAbsenceTest(root: string, patterns: readonly string[]): (path: string) => boolean {
  // The working directory's own name is no pattern.
  const fromRoot = (path: string): string => relative(root, resolve(root, path)).replaceAll(sep, '/') || '.'
  const tests = patterns
    .map((pattern) => fromRoot(pattern.replace(/^~(?=$|[/\\])/, () => homedir())))
    .flatMap((pattern) => [createPathMatcher(pattern), (path: string) => path === pattern])
  return (path) =>
    tests.length > 0 &&
    withFolders(fromRoot(path)).some((one) => one !== '..' && tests.some((test) => test(one)))
}

/** A task works in the root folder, so `/data` and `data` are the same path there. */
function toRelative(reported: string): string {
  return posix.normalize(reported.replace(/^\/+/, '')).replace(/\/$/, '')
}

/** The root folder is its own parent, so `../data` is `data` too. */
function toTaskName(reported: string): string {
  return toRelative(posix.join('/', reported))
}

/** Returns `a`, `a/b` and `a/b/c` for `a/b/c`. */
function withFolders(path: string): string[] {
  return path.split('/').map((_, at, parts) => parts.slice(0, at + 1).join('/'))
}
