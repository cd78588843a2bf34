/** Keeps the names of the researcher's folders out of a program, which volunteers can read. */
import { readFileSync } from 'node:fs'
import { basename, dirname, isAbsolute, resolve } from 'node:path'

/** An option that names a folder of headers, or a header, with the path that may be joined to it. */
const INCLUDE_OPTION = /^-(I|isystem|iquote|idirafter|include|imacros)(.*)/s
/** The text of a string constant in LLVM's IR. */
const IR_STRING = /(?<= x i8\] c")[^"]*/g
const FORTRAN_SUFFIX = /\.(?:f(?:\d\d|or|tn|pp|h|i)?|inc|h)$/i

/** Whether a path may name folders outside the working directory. */
const leavesFolder = (path: string): boolean => isAbsolute(path) || path.startsWith('..')

/** Returns clang's flags that remove these folders from `__FILE__`, which `assert` prints. The longest match applies. */
export function hideFolders(folders: readonly string[]): string[] {
  return [...new Set(folders.filter(leavesFolder))].flatMap((folder) => {
    // The option ends its first part at an equals sign.
    const [start = '', rest] = folder.replace(/[/\\]$/, '').split('=')
    const ends = rest !== undefined ? [''] : process.platform === 'win32' ? ['/', '\\'] : ['/']
    return ends.map((end) => `-fmacro-prefix-map=${start}${end}=`)
  })
}

/** Lists the folders at which the paths of a C or C++ source and its headers begin. */
export function listSourceFolders(source: string, flags: readonly string[]): string[] {
  const included = flags.flatMap((flag, index) => {
    const [, option, joined] = INCLUDE_OPTION.exec(flag) ?? []
    const path = option && (joined || flags[index + 1])
    return !path ? [] : option === 'include' || option === 'imacros' ? dirname(path) : path
  })
  const searched = ['CPATH', 'C_INCLUDE_PATH', 'CPLUS_INCLUDE_PATH'].flatMap(
    (name) => process.env[name]?.split(process.platform === 'win32' ? ';' : ':') ?? [],
  )
  return [dirname(source), process.cwd(), ...included, ...searched]
}

/**
 * Shortens the paths of a Fortran source and its included files to their names. flang records them for the messages of its
 * runtime, and has no option against that. Each string keeps its length, which the code may contain.
 * @param ir in Latin-1
 */
export function hideFortranFolders(ir: string, source: string): string {
  const includes =
    readFileSync(source, 'latin1')
      .match(/^[\s#]*include\b.*/gim)
      ?.join() ?? ''
  // Unlike most of a program's own strings, a location ends with a zero.
  const locations = (ir.match(IR_STRING) ?? [])
    .flatMap((text) => (text.endsWith('\\00') ? decode(text).slice(0, -1) : []))
    .filter((path) => isAbsolute(path) && (FORTRAN_SUFFIX.test(path) || includes.includes(basename(path))))
  const own = [resolve(source), source]
    .filter(leavesFolder)
    .map((path) => Buffer.from(path).toString('latin1'))
  const paths = [...new Set([...own, ...locations])].sort((a, b) => b.length - a.length)
  return ir.replace(IR_STRING, (escaped) => {
    const text = decode(escaped)
    const filler = text.endsWith('\0') ? '\0' : ' '
    const shortened = paths.reduce((rest, path) => rest.replaceAll(path, () => basename(path)), text)
    return shortened === text ? escaped : encode(shortened.padEnd(text.length, filler))
  })
}

function decode(escaped: string): string {
  return escaped.replace(/\\(\\|\w\w)/g, (_, code: string) =>
    code === '\\' ? code : String.fromCharCode(Number.parseInt(code, 16)),
  )
}

function encode(text: string): string {
  return text.replace(/[^\w .]/g, (one) => `\\${one.charCodeAt(0).toString(16).padStart(2, '0')}`)
}
