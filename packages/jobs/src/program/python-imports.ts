import { readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { decodeText, escapeTerminalText } from '@askee/core/text'
import { createUnreadableFileError, usageError } from '../errors.ts'
import { type Emit, type JobContext, note, warning } from '../events.ts'
import { tryStat } from '../inputs/files.ts'
import { walkFiles } from '../inputs/task-paths.ts'
import {
  findPitfalls,
  hasExactIntegers,
  INTEGER_NOTICE,
  NO_ADVICE,
  type PythonLimits,
} from './python-limits.ts'

/** Matches Python comments and strings, which are skipped when searching for imports. */
const NOT_CODE = /#.*|("""|''')(?:\\[\s\S]|[^\\])*?\1|(["'])(?:\\.|[^\\\n])*?\2/g
const IMPORT = /(?:^|[;:])([ \t]*)(?:from[ \t]+([\p{IDC}.]+)[ \t]+import\b|import[ \t]+([^;\n]+))/gmu

interface Import {
  /** The top-level module. */
  readonly name: string
  /** Whether the import is inside a function, `if` or `try`, or is only implied by a method's name, and so may never run. */
  readonly isConditional: boolean
}

function importsOf(source: string, { methods }: PythonLimits): Import[] {
  const code = source.replace(NOT_CODE, '""').replace(/\\\r?\n/g, ' ')
  const stated = [...code.matchAll(IMPORT)].flatMap(([statement, indent, from, list]) =>
    (from ?? list ?? '').split(',').flatMap((item) => {
      const name = /^\s*(\p{IDC}+)/u.exec(item)?.[1]
      const isConditional = statement.startsWith(':') || (indent !== '' && !statement.startsWith(';'))
      return name === undefined ? [] : [{ name, isConditional }]
    }),
  )
  const called = Object.entries(methods).filter(([method]) => code.includes(`.${method}(`))
  const implied = new Set(called.map(([, name]) => name))
  return [...stated, ...implied.values().map((name) => ({ name, isConditional: true }))]
}

/**
 * Returns the script and the Python files in its folder that it imports, directly or transitively.
 * @param available the top-level modules that the runtime provides; null if unknown
 * @throws AskeeError `cli/usage` for an import that would fail in every task
 */
export function findScriptAndImports(
  script: string,
  available: ReadonlySet<string> | null,
  { limits, inputs }: { readonly limits: PythonLimits; readonly inputs: Iterable<string> },
  { root, emit }: JobContext,
): string[] {
  const folder = dirname(script)
  const files = new Map([[script, true]])
  const seen = new Set<string>()
  const sources: string[] = []
  const libraries: string[] = []
  const wantsAdvice = !readSource(script).includes(NO_ADVICE)
  for (const [file, isAlwaysRun] of files) {
    const source = readSource(file)
    sources.push(source)
    const label = escapeTerminalText(relative(root, file))
    // A string of one word may name a type.
    const code = source.replace(NOT_CODE, (text) =>
      /^["']\w+["']$/.test(text) ? text : text[0] === '#' ? '' : '"…"',
    )
    if (wantsAdvice)
      for (const text of findPitfalls(code)) emit(warning('advice', `${label} ${escapeTerminalText(text)}`))
    for (const { name, isConditional } of importsOf(source, limits)) {
      const isRequired = isAlwaysRun && !isConditional
      if (seen.has(name)) continue
      const isAvailable = available === null || available.has(name) || name.startsWith('_')
      const local = localModule(folder, name, isAvailable, emit)
      if (local.length === 0) libraries.push(name)
      // Which modules of a package run is not known.
      for (const path of local) if (!files.has(path)) files.set(path, isRequired && local.length === 1)
      if (local.length > 0 || isAvailable) {
        seen.add(name)
        continue
      }
      // pandas imports pyarrow on the script's behalf.
      const problem = `${label} ${name === 'pyarrow' ? 'needs' : 'imports'} ${name}, which the Python runtime does not have`
      const alternative =
        Object.hasOwn(limits.compiled, name) &&
        `${problem}. It needs compiled code, which cannot be sent. ${limits.compiled[name]}`
      const general = `${problem}. askee runtime lists its packages. If ${name} is pure Python, put it beside the script: pip install --target ${escapeTerminalText(folder)} --no-deps ${name}`
      if (isRequired) throw usageError(`${alternative || general}. Nothing was sent.`)
      if (file === script) emit(warning('missing-import', alternative || problem))
    }
  }
  const formats = limits.formats.filter(({ reader }) => wantsAdvice && seen.has(reader))
  warnAboutFormats([...inputs], formats, emit)
  if (wantsAdvice && !hasExactIntegers(sources, libraries)) emit(note('integer-width', INTEGER_NOTICE))
  return [...files.keys()]
}

/** A script may well need no decoder: it can read a photo's size and EXIF data, or copy a table. */
function warnAboutFormats(inputs: readonly string[], formats: PythonLimits['formats'], emit: Emit): void {
  for (const { reader, name, advice } of formats) {
    const path = inputs.find((one) => one.toLowerCase().match(name))
    if (path !== undefined)
      emit(warning('advice', `a task fails if ${reader} decodes ${escapeTerminalText(path)}. ${advice}`))
  }
}

/**
 * Returns the source files of the Python module `name` in `folder`. A subfolder without `__init__.py` counts as that module
 * only if there is no `name.py` and the runtime has no module of that name.
 */
function localModule(folder: string, name: string, isAvailable: boolean, emit: Emit): string[] {
  const path = join(folder, name)
  const isPackage = tryStat(join(path, '__init__.py')) !== undefined
  if (!isPackage && tryStat(`${path}.py`) !== undefined) return [`${path}.py`]
  if (!isPackage && (isAvailable || tryStat(path)?.isDirectory() !== true)) return []
  return [...walkFiles(path, name, emit)]
    .map(({ source }) => source)
    .filter((source) => source.endsWith('.py'))
}

function readSource(path: string): string {
  try {
    return decodeText(readFileSync(path))
  } catch (error) {
    throw createUnreadableFileError(path, error)
  }
}
