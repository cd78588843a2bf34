/** The paths in a record. They are valid on Windows, macOS and Linux, and no two differ only in case. */
import { HashTable } from '../hash-table.ts'

export const HEADER_PATH = 'record.json'
export const SIGNATURE_PATH = 'record.sig'
export const TABLE_PATH = 'results.csv'
export const VALUES_PATH = 'values.jsonl'
export const PAGE_PATH = 'ro-crate-preview.html'
export const METADATA_PATH = 'ro-crate-metadata.json'

const MAX_PATH_BYTES = 1000
const MAX_SEGMENT_BYTES = 255
/** Control characters, and those that are invisible or reorder text. `\p{C}` would depend on Node's version of Unicode. */
const HIDDEN = String.raw`\x00-\x1f\x7f-\x9f\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff`
const HIDDEN_CHARACTERS = new RegExp(`[${HIDDEN}]`, 'g')
const UNPORTABLE = new RegExp(
  String.raw`[${HIDDEN}\\:*?"<>|]|[. ]$|^[cpanl](?=(?:on|rn|ux|ul|om\d|pt\d)(?:\.|$))`,
  'gi',
)

/** Shows hidden characters as escapes. */
export function visible(text: string): string {
  return text.toWellFormed().replace(HIDDEN_CHARACTERS, (c) => `\\u{${c.charCodeAt(0).toString(16)}}`)
}

function portable(path: string): string {
  const encode = (c: string): string => Buffer.from(c).toString('hex').toUpperCase().replace(/../g, '%$&')
  const segments = path.toWellFormed().split('/')
  return segments.map((segment) => segment.replace(UNPORTABLE, encode) || '_').join('/')
}

/** Whether a path stays inside its folder, and can be created on every system. */
export function isPortablePath(path: string): boolean {
  return (
    Buffer.byteLength(path) <= MAX_PATH_BYTES &&
    portable(path) === path &&
    path.split('/').every((segment) => Buffer.byteLength(segment) <= MAX_SEGMENT_BYTES)
  )
}

export function indexPath(number: number): string {
  return `index/${String(number + 1).padStart(4, '0')}.jsonl`
}

/** The folder of a file that is stored by its content. */
export function dataFolder(sha256: string): string {
  return `data/${sha256.slice(0, 32)}/`
}

export function dataPath(sha256: string, name: string): string {
  const base = name.slice(name.lastIndexOf('/') + 1)
  return dataFolder(sha256) + portable(isPortablePath(portable(base)) ? base : base.slice(-24))
}

/** The path of a file of a task's output, as in an output folder. Files 0 and 1 are standard output and standard error. */
export function resultPath(task: string, isSuccess: boolean, file: number, name: string): string {
  if (file === 0) return portable(`results/${task}.${isSuccess ? 'out' : 'failed/stdout'}`)
  if (file === 1) return portable(`results/${task}.err`)
  return portable(`results/${task}.${isSuccess ? '' : 'failed/'}files/${name}`)
}

const FOLDER = 0xffffffff

/** Numbers paths from 1, and refuses a path that would collide with another once the record is unpacked. */
export class PathTable {
  size = 0
  readonly #numbers = new HashTable()

  /** Returns 0 if there is no such file. */
  numberOf(path: string): number {
    return this.#numbers.get(keyOf(path)) % FOLDER
  }

  /** @returns false if the path is not portable, or collides */
  add(path: string): boolean {
    const key = keyOf(path)
    if (!isPortablePath(path) || this.#numbers.get(key) !== 0) return false
    const added: string[] = []
    for (let end = key.lastIndexOf('/'); end > 0; end = key.lastIndexOf('/', end - 1)) {
      const known = this.#numbers.get(key.slice(0, end))
      if (known === FOLDER) break
      if (known !== 0) return false
      added.push(key.slice(0, end))
    }
    for (const folder of added) this.#numbers.add(folder, FOLDER)
    this.#numbers.add(key, ++this.size)
    return true
  }
}

function keyOf(path: string): string {
  return path.normalize().toLowerCase()
}
