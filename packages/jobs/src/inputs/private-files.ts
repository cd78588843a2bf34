/** Withholds the hidden and key-like files of sent folders and packages, for programs, scripts and functions. */
import { closeSync, openSync, readdirSync, readSync } from 'node:fs'
import { dirname, relative, resolve, sep } from 'node:path'
import { orUndefined } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { tryStat } from './files.ts'
import { isWithin } from './task-paths.ts'
import type { Wording } from './wording.ts'

const { raw } = String
/** The hidden names that belong to data, and hold no secret. */
const HARMLESS_NAMES = [
  // Zarr and NCZarr cannot read a dataset without these.
  'z(?:array|attrs|group|metadata)|ncz(?:arr|array|attr|group)',
  // Checkpoints of PyTorch, and the checksums of Hadoop and Spark.
  raw`metadata|[^/]+\.crc`,
  // What Git, macOS and Askee's own output folders leave beside data.
  raw`git(?:attributes|ignore|keep)|DS_Store|askee-(?:copies\.jsonl|run\.jsonl?|tables)`,
]
/** This and `KEY_LIKE_PATH` see a path such as `/keys/a.pem`. */
const HIDDEN_PATH = new RegExp(raw`/\.(?!(?:${HARMLESS_NAMES.join('|')})$)`, 'i')
const TELLING_WORD =
  'credential|secret|password|passwd|netrc|(?:api|access|private)[_-]?key|service[_-]?account'
const DATA_SUFFIX = 'cfg|conf|csv|dat|ini|json|pickle|pkl|properties|toml|txt|xml|ya?ml'
const KEY_LIKE_PATH = new RegExp(
  [
    raw`\.(?:env|jks|kdbx|key|keystore|keytab|p12|pfx|ppk)$`,
    '/id_(?:dsa|ecdsa|ed25519|rsa)$',
    // Such as `/aws_credentials.json`, `/secrets/prod.yaml`, `/auth.token` and `/keys.txt`, but not `/secrets.html` or `/tokens.txt`.
    raw`(?:[/_.-](?:${TELLING_WORD})s?(?:[/_-][^\s./]*)?|[/_.-]token|/keys?)(?:\.(?:${DATA_SUFFIX}))?$`,
  ].join('|'),
  'i',
)
/** Matches the heading of a private key and the start of the key. In JSON, the line end is escaped. */
const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY(?: BLOCK)?-----(?:\s|\\[rn])+[\w+/]{4}/
/** Matches a name that is hidden, or that only the content could clear of suspicion. */
const SUSPICIOUS_NAME =
  /^\.(?!\.$)|^id_|\.(?:env|jks|kdbx|keystore|keytab|p12|pem|pfx|ppk)$|credential|secret|passw|netrc|service[_-]?account|(?:^|[_.-]|api|access|private)(?:keys?|token)(?:\.|$)/i
/** A key is near the beginning of its file. */
const SEARCHED_BYTES = 16 * 1024
/** The most paths that a message lists. */
const MAX_LISTED = 10

/** Judges by its text alone whether a path may hold a secret. This opens no file, so it suspects more than is withheld. */
export function mayBePrivate(path: string): boolean {
  return path.split(/[\\/]/).some((name) => SUSPICIOUS_NAME.test(name) || KEY_LIKE_PATH.test(`/${name}`))
}

/**
 * Whether a file or folder is hidden, or a file is named like a key or has a private key.
 * @param path its path below the named folder, with a leading slash
 */
function isPrivate(path: string, source: string): boolean {
  const [isHidden, found] = [HIDDEN_PATH.test(path), tryStat(source)]
  if (found === undefined) return isHidden
  if (found.isDirectory()) return isHidden && orUndefined(() => readdirSync(source).length) !== 0
  // An empty file reveals nothing, and neither does a pipe, which must not be opened.
  if (!found.isFile() || found.size === 0 || (path.endsWith('.py') && !isHidden)) return false
  return isHidden || KEY_LIKE_PATH.test(path) || PRIVATE_KEY.test(readBeginning(source))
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

export function* listFoldersAbove(path: string): Generator<string> {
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
  describe(root: string, wording: Wording): string | undefined {
    const withheld = [...this.#verdicts].flatMap(([path, isWithheld]) => (isWithheld ? path : [])).sort()
    if (withheld.length === 0) return undefined
    const shown = listPaths(withheld.map((path) => (isWithin(path, root) ? relative(root, path) : path)))
    return `these hidden or key-like files are withheld, so tasks do not see them: ${shown}. If volunteers may read one, add its path to ${wording.files}`
  }
}

/**
 * Decides which files of the chosen Python packages stay on this computer.
 * @param files each file's path below a folder of `sys.path`, and its local path
 * @param named the paths of those whose package the user has named, which are all sent
 * @returns the paths that are withheld, and the sentences that list the private files
 */
export function withholdFromPackages(
  files: readonly (readonly [path: string, source: string])[],
  named: readonly string[],
  wording: Wording,
): { withheld: string[]; sentences: string[] } {
  const isNamed = new Set(named)
  const paths = files.flatMap(([path, source]) => (isPrivateInPackage(path, source) ? path : [])).sort()
  const { sent = [], withheld = [] } = Object.groupBy(paths, (path) =>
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
function isPrivateInPackage(path: string, source: string): boolean {
  const [, top = '', below] = /^([^/]*)(\/.*)$/s.exec(path) ?? []
  if (below === undefined) return false
  // A project's description may show a key as an example, so only the names of metadata count.
  if (top.endsWith('-info')) return HIDDEN_PATH.test(below) || KEY_LIKE_PATH.test(below)
  return isPrivate(below, source)
}

export function listPaths(paths: readonly string[]): string {
  const rest = paths.length > MAX_LISTED ? ` and ${paths.length - MAX_LISTED} more` : ''
  return escapeTerminalText(paths.slice(0, MAX_LISTED).join(', ')) + rest
}
