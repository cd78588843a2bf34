/**
 * Finds the paths that a task has missed although this computer has them. `_client/comparison/unsent.py` does so for functions.
 *
 * The paths come from volunteers. They are only tested and listed, never opened, and never on a network. A volunteer may also
 * invent one, so no message advises sending a path that looks private.
 */
import { lstatSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, isAbsolute, join, parse, posix, relative, resolve, sep } from 'node:path'
import { getOrInsert, orUndefined, shellQuote } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import type { TaskReport } from '@askee/wasi'
import type { CommonFiles } from '../inputs/common-files.ts'
import { tryRealPath } from '../inputs/links.ts'
import type { MountedFile } from '../inputs/task-paths.ts'
import { findSourceRoot } from '../python/aliases.ts'
import { createNameMatcher, LocalListings } from './local-listing.ts'

/** These folders hold the system and its settings, or lead to other computers. */
const FOREIGN_FOLDERS =
  '/bin /dev /etc /lib /proc /run /sbin /sys /usr /Library /System /afs /net /Network /Volumes'.split(' ')
/** Matches the types of Linux's network file systems. */
const NETWORK_TYPE = /^(?:9p|afs|autofs|beegfs|ceph|cifs|fuse\.|gpfs|lustre|nfs|smb)/
/** The home folder of a script. */
const TASK_HOME = '/tmp'
/** Matches a name that is hidden, or may belong to a key or a password. */
const PRIVATE_NAME =
  /^\.(?!\.$)|^id_|\.(?:env|jks|kdbx|keystore|keytab|p12|pem|pfx|ppk)$|credential|secret|passw|netrc|service[_-]?account|(?:^|[_.-]|api|access|private)(?:keys?|token)(?:\.|$)/i
const CODE = /\.(?:py|pyc|ipynb|wasm)$/
/** A task may have some of these entries as its own files. */
const MAX_UNSENT_ENTRIES = 20
const CREATED =
  'The task then created it, and cannot change a sent file. If it is an old output, move it away'
const CAUTION =
  "A volunteer's task reported this path. It may hold secrets, and volunteers can read what is sent"

/** What a single task has besides the common files. */
export interface TaskFiles {
  /** The local path of its input. */
  readonly input: string | null
  /** The paths in the task of its input and attached files or folders. */
  readonly own: readonly string[]
  readonly created: readonly string[]
}

/** Compares the reports of one job's tasks with this computer's files. */
export class UnsentPaths {
  readonly #root: string
  readonly #common: CommonFiles
  readonly #listings = new LocalListings((path) => this.#mayTest(path) && !this.#common.skips(path))
  readonly #isScript: boolean
  /** The files that a task has in its own folder, but this computer has elsewhere. */
  readonly #moved: readonly MountedFile[]
  readonly #avoided: readonly string[]
  /** For each folder that every task has, the local folders that its files come from. */
  readonly #folders = new Map<string, Set<string>>()
  /** The folder of a script outside the working directory. Its tasks have it as their own folder. */
  readonly #scriptFolder: string | undefined
  /** The first entries that were not sent, by a folder's path in a task and here. */
  readonly #unsentEntries = new Map<string, { entries: readonly string[]; isWhole: boolean }>()
  #isTruncated = false

  constructor(root: string, common: CommonFiles, script: string | undefined) {
    this.#root = resolve(root)
    this.#common = common
    this.#isScript = script !== undefined
    this.#moved = listMovedFiles(common, this.#root)
    this.#avoided = listAvoidedFolders(this.#root)
    this.#scriptFolder =
      script && !isWithin(resolve(script), this.#root) ? dirname(resolve(script)) : undefined
    for (const file of common.files) {
      const base = findSourceRoot(file)
      if (base === undefined) continue
      for (let folder = posix.dirname(file.path); folder !== '.'; folder = posix.dirname(folder))
        this.#folders.set(folder, (this.#folders.get(folder) ?? new Set<string>()).add(base))
    }
  }

  /** Whether the last `explain` has examined only a part of a listing. */
  get isTruncated(): boolean {
    return this.#isTruncated
  }

  /** Describes the first path that a task saw otherwise than this computer has it, as in "looked for a.csv, which …". */
  explain({ missed = [], listed = [], moved = [] }: TaskReport, files: TaskFiles): string | undefined {
    this.#isTruncated = false
    this.#listings.renewBudget()
    for (const path of missed) {
      const text = this.#explainMissed(path, files.input)
      const isCreated = text !== undefined && files.created.includes(toRelative(path))
      if (text !== undefined) return escapeTerminalText(isCreated ? `${text}. ${CREATED}` : text)
    }
    for (const path of listed) {
      const text = this.#explainListed(path, files)
      if (text !== undefined) return escapeTerminalText(text)
    }
    for (const name of moved) {
      const text = this.#explainBaseName(name)
      if (text !== undefined) return escapeTerminalText(text)
    }
    return undefined
  }

  /** A file from outside the working directory has no other name in a task, so it counts only if it hides a local one. */
  #explainBaseName(name: string): string | undefined {
    const source = this.#common.sourceOf(name)
    if (source === undefined) return undefined
    const local = tryRealPath(join(this.#root, name))
    const isInside = isWithin(source, this.#root)
    if (local === tryRealPath(source) || (local === undefined && !isInside)) return undefined
    const start = `used ${name}, which in a task is the file from ${this.#show(source)}`
    if (local === undefined) return `${start}, although this folder has no ${name}. Use the file's own path`
    return `${start}, and not this folder's ${name}. ${isInside ? this.#advise(local, `Add --files ${shellQuote(name)}`) : 'Rename one of them'}`
  }

  #explainMissed(reported: string, input: string | null): string | undefined {
    const name = toRelative(reported)
    // A task has its input `scans/a.png` as `a.png`, so it seeks `scans/a.json` as `a.json`.
    const isBesideInput = input !== null && !name.includes('/') && name.startsWith(`${parse(input).name}.`)
    const literals = reported.startsWith('/') ? [resolve(reported)] : []
    if (reported.startsWith(`${TASK_HOME}/`)) literals.push(join(homedir(), reported.slice(TASK_HOME.length)))
    // In a script's task, `Path(__file__).resolve().parent.parent` is the root folder too.
    const above =
      this.#isScript && reported.startsWith('/') && name !== '.'
        ? [resolve(this.#scriptFolder ?? this.#root, '..', name)]
        : []
    const translated = [...this.#translate(name), ...(isBesideInput ? [join(dirname(input), name)] : [])]
    // `lstat` does not follow a link, which may lead anywhere.
    const path = [...translated, ...literals, ...above].find(
      (one) =>
        this.#mayTest(one) &&
        orUndefined(() => lstatSync(one)) &&
        (this.#common.isWithheld(one) || !this.#common.skips(one)),
    )
    if (path === undefined || reported === TASK_HOME) return undefined
    if (this.#common.isWithheld(path))
      return `looked for ${this.#show(path)}, which is withheld because it may hold secrets. If volunteers may read it, add this path to --files`
    const start = `looked for ${this.#show(path)}, which exists on this computer but`
    const sentAs = this.#common.pathOf(path)
    const isSent = sentAs !== undefined && sentAs !== name
    let remedy = `Add --files ${shellQuote(this.#show(this.#topToSend(path, name)))}`
    if (isSent) remedy = `Use the relative path ${sentAs}`
    else if (path === literals[1]) remedy += `, and use a relative path: a task's home folder is ${TASK_HOME}`
    else if (path === literals[0] && !isWithin(path, this.#root))
      remedy = `Add --absolute-files ${shellQuote(path)}`
    else if (path === literals[0]) remedy += ', and use that relative path'
    return `${start} ${isSent ? 'not at that path in a task' : 'was not sent'}. ${this.#advise(path, remedy)}`
  }

  /** @param reported a folder, or a folder and the pattern of a glob, as in `data//*.csv` */
  #explainListed(reported: string, { own, created }: TaskFiles): string | undefined {
    const [, listed = reported, pattern] = /^(.+)\/\/(.+)$/s.exec(reported) ?? []
    const name = toRelative(listed)
    // The task's folder is the root, so `../ref` is `ref` there.
    const inTask = toRelative(posix.join('/', name))
    if (own.some((path) => `${inTask}/`.startsWith(`${path}/`))) return undefined
    const isOwn = (entry: string): boolean =>
      [...own, ...created].some(
        (path) =>
          `${path}/`.startsWith(`${posix.join(inTask, entry)}/`) ||
          posix.join(inTask, entry).startsWith(`${path}/`),
      )
    // A task may have created a folder at an absolute path of this computer.
    const literal = listed.startsWith('/') && listed !== TASK_HOME ? [resolve(listed)] : []
    const unsent = literal.filter((one) => !isWithin(this.#root, one) && !this.#folders.has(inTask))
    for (const folder of [...this.#translate(name), ...unsent].filter((one) => this.#mayTest(one))) {
      const entry = this.#findUnsentEntries(inTask, folder, pattern).find((one) => !isOwn(one))
      if (entry === undefined) continue
      const path = join(folder, entry)
      const what = pattern === undefined ? this.#show(folder) : join(this.#show(folder), pattern)
      const advice = this.#advise(path, 'Add what it should find there to --files')
      return `listed ${what === '.' ? 'its folder' : what}, but ${this.#show(path)} was not sent. ${advice}`
    }
    return name === '.' ? this.#explainMoved(pattern ?? '*') : undefined
  }

  /** Describes a file that a listing of the task's folder shows, but one of the working directory does not. */
  #explainMoved(pattern: string): string | undefined {
    const matches = createNameMatcher(pattern)
    const moved = this.#moved.find(({ path }) => matches(path))
    // A pattern that matches nothing here was written for the task's folder.
    if (moved === undefined || this.#listings.find(this.#root, pattern).next().done) return undefined
    return `listed its folder, where a task also has ${moved.path}, which is sent from ${this.#show(moved.source)}. Name that file's folder in --files instead`
  }

  /** Returns the first few paths in a local folder that match, but are not common files. Without a pattern, code does not count. */
  #findUnsentEntries(inTask: string, folder: string, pattern: string | undefined): readonly string[] {
    const key = JSON.stringify([inTask, folder, pattern])
    const isSent = (path: string): boolean => this.#common.has(path) || this.#folders.has(path)
    const { entries, isWhole } = getOrInsert(this.#unsentEntries, key, () => ({
      entries: this.#listings
        .find(folder, pattern ?? '*')
        .filter((entry) => !isSent(posix.join(inTask, entry)) && (pattern !== undefined || !CODE.test(entry)))
        .take(MAX_UNSENT_ENTRIES)
        .toArray(),
      isWhole: !this.#listings.isExhausted,
    }))
    this.#isTruncated ||= !isWhole
    return entries
  }

  /** Returns the local paths that a relative path in a task may stand for. */
  #translate(name: string): string[] {
    const [top = ''] = name.split('/')
    const bases = this.#folders.get(top) ?? [this.#root, ...(this.#scriptFolder ? [this.#scriptFolder] : [])]
    return [...bases].map((base) => resolve(base, name))
  }

  /** Outside the working directory, a path is sent under its base name. A task thus gets `data/a.csv` only with all of `data`. */
  #topToSend(path: string, name: string): string {
    if (isWithin(path, this.#root) || !path.endsWith(toLocal(name.replace(/^(?:\.\.\/)+/, '')))) return path
    const depth = name.split('/').filter((part) => part !== '..').length
    return resolve(path, ...Array<string>(Math.max(0, depth - 1)).fill('..'))
  }

  /** Whether a path is outside the system, settings and networks, judged without accessing it. */
  #mayTest(path: string): boolean {
    // On Windows, a path's root names a drive, a share or a device.
    if (![this.#root, homedir()].some((own) => parse(own).root === parse(path).root)) return false
    // A project in a hidden folder of the home folder is still examined.
    if (path.startsWith(`${homedir()}${sep}.`) && !isWithin(path, this.#root)) return false
    return !this.#avoided.some((folder) => `${path.toLowerCase()}/`.startsWith(folder))
  }

  /** Returns the remedy, or a caution if following it might publish a secret or a whole project. */
  #advise(path: string, remedy: string): string {
    // Some file systems ignore case.
    const holdsTooMuch = [this.#root, homedir()].some((one) =>
      isWithin(one.toLowerCase(), path.toLowerCase()),
    )
    const isPrivate = this.#show(path)
      .split(/[\\/]/)
      .some((part) => PRIVATE_NAME.test(part))
    return holdsTooMuch || isPrivate ? CAUTION : remedy
  }

  #show(path: string): string {
    return isWithin(path, this.#root) ? relative(this.#root, path) || '.' : path
  }
}

/** Lists the data files that tasks see under their base names, although those are not their paths in the working directory. */
export function listMovedFiles({ mounted }: CommonFiles, root: string): MountedFile[] {
  return mounted.filter(
    ({ path, source }) => !path.includes('/') && !CODE.test(path) && source !== resolve(root, path),
  )
}

/** A task works in the root folder, so `/data` and `data` are the same path there. */
function toRelative(reported: string): string {
  return posix.normalize(reported.replace(/^\/+/, '')).replace(/\/$/, '')
}

function toLocal(name: string): string {
  return name.replaceAll('/', sep)
}

function isWithin(path: string, folder: string): boolean {
  const rest = relative(folder, path)
  return !isAbsolute(rest) && rest.split(sep)[0] !== '..'
}

/** Returns the system's and the network's folders as lowercase prefixes, except those that hold the working directory. */
function listAvoidedFolders(root: string): string[] {
  const mounts = (orUndefined(() => readFileSync('/proc/self/mounts', 'utf8')) ?? '').split('\n')
  const remote = mounts.flatMap((line) => {
    const [, folder = '', type = ''] = line.split(' ')
    // The table writes a space as an octal escape.
    return NETWORK_TYPE.test(type) ? folder.replaceAll('\\040', ' ') : []
  })
  return [...FOREIGN_FOLDERS, ...remote]
    .filter((folder) => !isWithin(root, folder))
    .map((folder) => `${folder.toLowerCase()}/`)
}
