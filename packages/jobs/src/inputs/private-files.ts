/** Withholds the hidden and key-like entries of sent folders. `_shipping/packages/private_files.py` does so for functions. */
import { closeSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs'
import { dirname, isAbsolute, relative, resolve, sep } from 'node:path'
import { orUndefined } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { tryStat } from './files.ts'

/** The only definition of the rule. */
const PATTERNS = new URL('../../../python/src/askee/_shipping/packages/private_patterns.py', import.meta.url)
/** A key is near the beginning of its file. */
const SEARCHED_BYTES = 16 * 1024
/** The most paths that a message lists. */
const MAX_LISTED = 10

let patterns: Record<'hidden' | 'keyLike' | 'privateKey', RegExp> | undefined

function readPatterns(): NonNullable<typeof patterns> {
  const source = readFileSync(PATTERNS, 'utf8')
  const read = (name: string, flags: string): RegExp => {
    const verbose = new RegExp(`^${name} = r"""([^]*?)"""`, 'm').exec(source)?.[1]
    if (verbose === undefined) throw new Error(`expected the pattern ${name} in ${PATTERNS}`)
    return new RegExp(verbose.replace(/#.*|\s/g, ''), flags)
  }
  return {
    hidden: read('HIDDEN_PATH', 'i'),
    keyLike: read('KEY_LIKE_PATH', 'i'),
    privateKey: read('PRIVATE_KEY', ''),
  }
}

/**
 * Whether a file or folder is hidden, or a file is named like a key or has a private key.
 * @param path its path below the named folder, with a leading slash
 */
function isPrivate(path: string, source: string): boolean {
  patterns ??= readPatterns()
  const [isHidden, found] = [patterns.hidden.test(path), tryStat(source)]
  if (found === undefined) return isHidden
  if (found.isDirectory()) return isHidden && orUndefined(() => readdirSync(source).length) !== 0
  // An empty file reveals nothing, and neither does a pipe, which must not be opened.
  if (!found.isFile() || found.size === 0 || (path.endsWith('.py') && !isHidden)) return false
  return isHidden || patterns.keyLike.test(path) || patterns.privateKey.test(readBeginning(source))
}

/** Returns nothing for an unreadable file, which is reported when it is sent. */
function readBeginning(source: string): string {
  const descriptor = orUndefined(() => openSync(source, 'r'))
  if (descriptor === undefined) return ''
  try {
    const buffer = Buffer.allocUnsafe(SEARCHED_BYTES)
    return buffer.toString('latin1', 0, orUndefined(() => readSync(descriptor, buffer)) ?? 0)
  } finally {
    closeSync(descriptor)
  }
}

function* listFoldersAbove(path: string): Generator<string> {
  for (let below = path; dirname(below) !== below; below = dirname(below)) yield dirname(below)
}

/** The entries of the named folders that stay on this computer. A path that the user names is never withheld. */
export class PrivateFiles {
  readonly #named: ReadonlySet<string>
  readonly #aboveNamed = new Set<string>()
  /** Whether each examined entry is withheld, by its absolute path. */
  readonly #verdicts = new Map<string, boolean>()

  /** @param named the files and folders that the user has named */
  constructor(named: readonly string[]) {
    this.#named = new Set(named.map((path) => resolve(path)))
    for (const path of this.#named) for (const folder of listFoldersAbove(path)) this.#aboveNamed.add(folder)
  }

  /** Returns the nearest named folder above an absolute path. */
  findNamedFolder(path: string): string | undefined {
    return listFoldersAbove(path).find((folder) => this.#named.has(folder))
  }

  /** Judges an entry of a folder, for which it may read the start of the file. Returns whether it is withheld. */
  examine(source: string): boolean {
    const path = resolve(source)
    if (!this.#verdicts.has(path)) {
      const isWanted = this.#named.has(path) || this.#aboveNamed.has(path)
      const folder = isWanted ? undefined : this.findNamedFolder(path)
      const below = folder === undefined ? undefined : `/${relative(folder, path).replaceAll(sep, '/')}`
      this.#verdicts.set(path, below !== undefined && isPrivate(below, path))
    }
    return this.#verdicts.get(path) === true
  }

  /** Whether `examine` has withheld this path or a folder above it. It accesses no file. */
  isWithheld(source: string): boolean {
    const path = resolve(source)
    return this.#verdicts.get(path) === true || listFoldersAbove(path).some((one) => this.#verdicts.get(one))
  }

  /** Names the withheld entries and the way to send one. Returns undefined if there are none. */
  describe(root: string): string | undefined {
    const withheld = [...this.#verdicts].flatMap(([path, isWithheld]) => (isWithheld ? path : [])).sort()
    if (withheld.length === 0) return undefined
    const shown = withheld.slice(0, MAX_LISTED).map((path) => {
      const inside = relative(root, path)
      return escapeTerminalText(isAbsolute(inside) || inside.split(sep)[0] === '..' ? path : inside)
    })
    const rest = withheld.length > MAX_LISTED ? ` and ${withheld.length - MAX_LISTED} more` : ''
    return `these hidden or key-like files are withheld, so tasks do not see them: ${shown.join(', ')}${rest}. If volunteers may read one, add its path to --files`
  }
}
