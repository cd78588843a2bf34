import { AskeeError, utf8 } from '@askee/core'

/** A file's bytes, or something that stands for them. */
interface Sized {
  readonly byteLength: number
}

export interface ProgramFile<Content = Uint8Array> {
  /** Relative path with `/` separators. */
  readonly path: string
  readonly bytes: Content
  /** The modification time, in milliseconds since 1970. It is encoded only together with a date. */
  readonly modified?: number | undefined
}

/** The arguments, environment, stdin and files of a program. */
export interface ProgramInput<Content = Uint8Array> {
  /** Command-line arguments, starting with the program name. */
  readonly args: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  readonly stdin?: Content
  /** Files in the program's working directory. */
  readonly files?: readonly ProgramFile<Content>[]
  /** Folders that exist even if no file lies in them. */
  readonly folders?: readonly string[]
  /** 8-byte seed for the program's random numbers. */
  readonly seed: Uint8Array
  /** The date at which the program starts, in milliseconds since 1970. Default: 1 January 2000. */
  readonly date?: number | undefined
}

const HEAD_BYTES = 48
const ENTRY_BYTES = 24
export const TIME_BYTES = 8
const FOLDER = 3
const FILE = 4

interface Entry<Content> {
  readonly parent: number
  readonly name: Uint8Array
  readonly content: Content | null
  /** A folder has the time of its newest file. 0 for none. */
  modified: number
}

/**
 * Encodes the input for a module that was prepared with `input: 'described'`. The layout is: header, file and directory entries,
 * times, strings, contents. The header holds the input's length up to the end of the strings, the 8-byte seed, and fields that locate
 * the arguments, environment and stdin. assembly/adapter.ts reads this format. Numbers are little-endian u32, and offsets count
 * from the start of the input. The times are optional: the date and then one for each entry, as u64 nanoseconds.
 *
 * @throws AskeeError `wasi/input` for strings that contain NUL and for paths that lead outside the program's working directory
 */
export function encodeProgramInput(input: ProgramInput): Uint8Array {
  const parts = encodeProgramInputParts(input)
  const out = new Uint8Array(parts.reduce((sum, part) => sum + part.byteLength, 0))
  let at = 0
  for (const part of parts) {
    out.set(part, at)
    at += part.byteLength
  }
  return out
}

/** Like {@link encodeProgramInput}, but returns the input in pieces, and copies no file's content. */
export function encodeProgramInputParts<Content extends Sized = Uint8Array>({
  args,
  env = {},
  stdin,
  files = [],
  folders = [],
  seed,
  date,
}: ProgramInput<Content>): (Content | Uint8Array)[] {
  const entries = entriesOf(files, folders)
  const argumentTexts = zeroEnded(args)
  const environment = Object.entries(env).map(([name, value]) => `${name}=${value}`)
  const environmentTexts = zeroEnded(environment)
  const times = date === undefined ? [] : [date, ...entries.map(({ modified }) => modified)]
  const timesAt = HEAD_BYTES + entries.length * ENTRY_BYTES
  const textsAt = timesAt + times.length * TIME_BYTES
  const names = entries.map(({ name }) => name)
  const texts = [argumentTexts, environmentTexts, ...names]
  const headBytes = textsAt + texts.reduce((sum, text) => sum + text.byteLength, 0)
  const contents = [stdin ?? new Uint8Array(), ...entries.map(({ content }) => content ?? new Uint8Array())]

  const out = new Uint8Array(headBytes)
  const view = new DataView(out.buffer)
  let at = textsAt
  const reserve = ({ byteLength }: Sized): number => {
    at += byteLength
    return at - byteLength
  }
  const place = (bytes: Uint8Array): number => {
    out.set(bytes, at)
    return reserve(bytes)
  }
  const numbers = (offset: number, ...values: number[]): void =>
    values.forEach((value, index) => {
      view.setUint32(offset + 4 * index, value, true)
    })
  numbers(0, headBytes)
  out.set(seed.subarray(0, 8), 4)
  for (const [index, time] of times.entries())
    view.setBigUint64(timesAt + index * TIME_BYTES, toNanoseconds(time), true)
  numbers(12, args.length, place(argumentTexts), argumentTexts.byteLength)
  numbers(24, environment.length, place(environmentTexts), environmentTexts.byteLength)
  const namePlaces = names.map(place)
  const [stdinPlace = 0, ...contentPlaces] = contents.map(reserve)
  numbers(36, stdinPlace, contents[0]?.byteLength ?? 0, entries.length)
  entries.forEach(({ parent, name, content }, index) => {
    const kind = content === null ? FOLDER : FILE
    const where = [namePlaces[index] ?? 0, name.byteLength, kind, contentPlaces[index] ?? 0]
    numbers(HEAD_BYTES + index * ENTRY_BYTES, parent, ...where, content?.byteLength ?? 0)
  })
  return [out, ...contents]
}

/** WASI has no times before 1970. */
export function toNanoseconds(milliseconds: number): bigint {
  return BigInt(Math.round(Math.max(0, milliseconds) * 1000)) * 1000n
}

/** Whether a relative path stays inside its base directory on every operating system. */
export function isContainedPath(path: string): boolean {
  return path.split('/').every((part) => !['', '.', '..'].includes(part) && !/[\0\\]/.test(part))
}

/** Lists the files and their directories, each after its parent directory. An entry names its parent by a 1-based index. */
function entriesOf<Content>(
  files: readonly ProgramFile<Content>[],
  emptyFolders: readonly string[],
): Entry<Content>[] {
  const entries: Entry<Content>[] = []
  const folders = new Map<string, number>([['', 0]])
  const folderOf = (parts: readonly string[]): number => {
    const path = parts.join('/')
    const known = folders.get(path)
    if (known !== undefined) return known
    const parent = folderOf(parts.slice(0, -1))
    folders.set(path, entries.push({ parent, name: utf8(parts.at(-1) ?? ''), content: null, modified: 0 }))
    return entries.length
  }
  for (const { path, bytes, modified = 0 } of files) {
    const parts = path.split('/')
    if (!isContainedPath(path)) {
      const text = `expected a path inside of the program's folder and without a backslash, received ${path}: rename the file`
      throw new AskeeError('wasi/input', text)
    }
    const parent = folderOf(parts.slice(0, -1))
    entries.push({ parent, name: utf8(parts.at(-1) ?? ''), content: bytes, modified })
    for (let folder = entries[parent - 1]; folder !== undefined; folder = entries[folder.parent - 1])
      folder.modified = Math.max(folder.modified, modified)
  }
  for (const path of emptyFolders) folderOf(path.split('/'))
  return entries
}

function zeroEnded(texts: readonly string[]): Uint8Array {
  if (texts.some((text) => text.includes('\0')))
    throw new AskeeError('wasi/input', 'expected arguments and environment without a zero character')
  return utf8(texts.map((text) => `${text}\0`).join(''))
}
