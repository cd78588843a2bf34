/** Keeps the files that may hold a secret out of sent folders, patterns and packages, for programs, scripts and functions. */
import { readdirSync } from 'node:fs'
import { basename, dirname, extname, relative, resolve, sep } from 'node:path'
import { orUndefined } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { tryStat } from './files.ts'
import type { NamedPaths } from './patterns.ts'
import { containsSecret, isHidden, isKeyLike } from './secrets.ts'
import { isWithin } from './task-paths.ts'
import type { Wording } from './wording.ts'

/** The most paths that a message lists. */
const MAX_LISTED = 10
/** Fewer paths than this were probably typed one by one. */
const MIN_EXPANSION = 3

/**
 * Whether a file or folder is hidden, or named like a key. An empty one reveals nothing, and neither does a pipe.
 * @param path its path below the named folder, with a leading slash
 */
function hasPrivateName(path: string, source: string): boolean {
  if (!isHidden(path) && !isKeyLike(path)) return false
  const found = tryStat(source)
  if (found === undefined) return isHidden(path)
  if (!found.isDirectory()) return found.isFile() && found.size > 0
  const isPrivate = isHidden(path) || /\/(?:credentials|secrets)(?:\/|$)/i.test(path)
  return isPrivate && orUndefined(() => readdirSync(source).length) !== 0
}

/** Whether a file may hold a secret. @param path as for `hasPrivateName` */
async function isPrivateFile(path: string, source: string): Promise<boolean> {
  return hasPrivateName(path, source) || (tryStat(source)?.isFile() === true && containsSecret(source))
}

export function* listFoldersAbove(path: string): Generator<string> {
  for (let below = path; dirname(below) !== below; below = dirname(below)) yield dirname(below)
}

/**
 * Treats named paths as a pattern's matches if they are all visible entries of a folder, or all with one suffix. A shell or a
 * script has then expanded `*`, and the user has not chosen them. A path that is named a second time stays named.
 */
export function undoExpansions({ named, searched }: NamedPaths): NamedPaths {
  const counts = Map.groupBy(
    named.map((path) => resolve(path)),
    String,
  )
  const starts = new Set([...counts.keys(), ...searched.map((path) => resolve(path))])
  const expanded = new Set<string>()
  for (const [folder, paths] of Map.groupBy(counts.keys(), dirname)) {
    const isCovered = [folder, ...listFoldersAbove(folder)].some((one) => starts.has(one))
    if (paths.length < MIN_EXPANSION || isCovered) continue
    const names = new Set(paths.map((path) => basename(path)))
    const visible = orUndefined(() => readdirSync(folder))?.filter((name) => !name.startsWith('.')) ?? []
    for (const group of [visible, ...Map.groupBy(visible, extname).values()])
      if (group.length >= MIN_EXPANSION && group.every((name) => names.has(name)))
        for (const name of group) expanded.add(resolve(folder, name))
  }
  const isNamed = (path: string): boolean =>
    !expanded.has(resolve(path)) || counts.get(resolve(path))?.length !== 1
  return { named: named.filter(isNamed), searched: [...searched, ...new Set(expanded.values().map(dirname))] }
}

/** The entries of folders and the matches of patterns that stay on this computer. A path that the user names is never withheld. */
export class PrivateFiles {
  readonly #named: ReadonlySet<string>
  /** The named paths, and the folders at which patterns start. */
  readonly #starts: ReadonlySet<string>
  readonly #aboveNamed = new Set<string>()
  /** Whether each examined entry is withheld, by its absolute path. */
  readonly #verdicts = new Map<string, boolean>()

  constructor({ named, searched }: NamedPaths) {
    this.#named = new Set(named.map((path) => resolve(path)))
    this.#starts = this.#named.union(new Set(searched.map((path) => resolve(path))))
    for (const path of this.#starts) for (const folder of listFoldersAbove(path)) this.#aboveNamed.add(folder)
  }

  /** Returns the nearest named folder above an absolute path. */
  findNamedFolder(path: string): string | undefined {
    return listFoldersAbove(path).find((folder) => this.#named.has(folder))
  }

  /** Judges an entry of a folder or a pattern's match by its name. Returns whether it is withheld. */
  examine(source: string): boolean {
    const path = resolve(source)
    if (!this.#verdicts.has(path)) {
      const isWanted = this.#starts.has(path) || this.#aboveNamed.has(path)
      const folder = isWanted ? undefined : listFoldersAbove(path).find((one) => this.#starts.has(one))
      if (folder === undefined) return false
      const below = `/${relative(folder, path).replaceAll(sep, '/')}`
      this.#verdicts.set(path, hasPrivateName(below, path))
    }
    return this.#verdicts.get(path) === true
  }

  /** Searches the content of the files that `examine` has let pass. Call it once, after examining all entries. */
  async searchContents(): Promise<void> {
    for (const [path, isWithheld] of this.#verdicts)
      if (!isWithheld && tryStat(path)?.isFile() && (await containsSecret(path)))
        this.#verdicts.set(path, true)
  }

  /** Whether this path or a folder above it is withheld. It accesses no file. */
  isWithheld(source: string): boolean {
    const path = resolve(source)
    return this.#verdicts.get(path) === true || listFoldersAbove(path).some((one) => this.#verdicts.get(one))
  }

  /** Lists the withheld entries for a message. Returns an empty string if there are none. */
  list(root: string): string {
    const withheld = [...this.#verdicts].flatMap(([path, isWithheld]) => (isWithheld ? path : [])).sort()
    return listPaths(withheld.map((path) => (isWithin(path, root) ? relative(root, path) : path)))
  }
}

/**
 * Refuses the inputs that a pattern or folder has brought and that may hold a secret. Leaving them out would lose their tasks.
 * @throws AskeeError `cli/usage`
 */
export async function refusePrivateInputs(
  inputs: readonly string[],
  given: NamedPaths,
  root: string,
): Promise<void> {
  const privateFiles = new PrivateFiles(given)
  for (const path of inputs) privateFiles.examine(path)
  await privateFiles.searchContents()
  const shown = privateFiles.list(root)
  if (shown === '') return
  throw usageError(
    `these inputs may hold a password or key: ${shown}. Leave them out of the pattern or folder. If volunteers may read one, name it once more. Nothing was sent.`,
  )
}

/** The files of the Python packages that a job has chosen. */
export interface PackageFiles {
  /** Each file's path below a folder of `sys.path`, and its local path. */
  readonly files: readonly (readonly [path: string, source: string])[]
  /** The paths of those whose package the user has named, which are all sent. */
  readonly named: readonly string[]
  /** The paths of the user's own modules that only a computed name may import. Other modules are needed, and so are sent. */
  readonly guessed: readonly string[]
}

/** Returns the paths of the files that stay on this computer, and the sentences that list the private files. */
export async function withholdFromPackages(
  { files, named, guessed }: PackageFiles,
  wording: Wording,
): Promise<{ withheld: string[]; sentences: string[] }> {
  const [isNamed, isGuessed] = [new Set(named), new Set(guessed)]
  const paths: string[] = []
  for (const [path, source] of files)
    if (await isPrivateInPackage(path, source, isGuessed.has(path))) paths.push(path)
  const { sent = [], withheld = [] } = Object.groupBy(paths.sort(), (path) =>
    isNamed.has(path) ? 'sent' : 'withheld',
  )
  const sentences: string[] = []
  if (sent.length > 0)
    sentences.push(`Volunteers can read these hidden or key-like files of named packages: ${listPaths(sent)}`)
  if (withheld[0] !== undefined)
    sentences.push(
      `These hidden or key-like files are withheld: ${listPaths(withheld)}`,
      `To send those of a package, ${wording.nameModule(packageOf(withheld[0]))}`,
    )
  return { withheld, sentences }
}

/** Both `lab/a.pem` and `lab-1.0.dist-info/a.pem` belong to the package `lab`. */
export function packageOf(path: string): string {
  return path.replace(/[/-].*/s, '')
}

/** The package's own name does not count. */
async function isPrivateInPackage(path: string, source: string, isGuessed: boolean): Promise<boolean> {
  const [, top = '', below] = /^([^/]*)(\/.*)$/s.exec(path) ?? []
  if (below === undefined) return isGuessed && isPrivateFile(`/${path}`, source)
  // Metadata is sent without its description, and a URL with a password in its headers refuses the job.
  if (top.endsWith('-info')) return isHidden(below) || isKeyLike(below)
  if (/\.pyi?$/.test(path) && !isGuessed) return isHidden(below) && hasPrivateName(below, source)
  return isPrivateFile(below, source)
}

function listPaths(paths: readonly string[]): string {
  const rest = paths.length > MAX_LISTED ? ` and ${paths.length - MAX_LISTED} more` : ''
  return escapeTerminalText(paths.slice(0, MAX_LISTED).join(', ')) + rest
}
