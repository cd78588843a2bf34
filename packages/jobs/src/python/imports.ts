import { readFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { decodeText, escapeTerminalText } from '@askee/core/text'
import { createUnreadableFileError, usageError } from '../errors.ts'
import { type Emit, type JobContext, note, warning } from '../events.ts'
import { tryStat } from '../inputs/files.ts'
import { walkFiles } from '../inputs/task-paths.ts'
import { type InstalledPackages, type PackageImport, selectPackages } from './installed.ts'
import { findPitfalls, hasExactIntegers, INTEGER_NOTICE, NO_ADVICE, type PythonLimits } from './limits.ts'
import { NOT_CODE } from './unsupported.ts'

const IMPORT =
  /(?:^|[;:])([ \t]*)(?:from[ \t]+([\p{IDC}.]+)[ \t]+)?import\b[ \t]*(\([^)]{0,10000}|[^;\n]+)/gmu
const IMPORT_BY_NAME = /\b(?:import_module|__import__)\(\s*["'](\w[\w.]*)["']\s*[,)]/g
/** The comment that names packages, as `modules=` does for a function. */
const NAMED_PACKAGES = /^[ \t]*# askee: modules=(.*)/gm
/** The folder of the script that runs a function's calls. The Python package has already chosen their packages. */
const FUNCTION_FOLDER = '.askee'

interface Import {
  /** The full name. That from `from a import b` may be no module. */
  readonly name: string
  /** Whether the import is inside a function, `if` or `try`, or is only implied by a method's name, and so may never run. */
  readonly isConditional: boolean
}

/** An import of a module that neither the runtime nor the script's folder has. */
interface ForeignImport extends PackageImport {
  /** The importing file, as messages show it. */
  readonly label: string
  readonly isInScript: boolean
}

export interface ScriptSetting {
  readonly limits: PythonLimits
  /** The paths of the tasks' own files. */
  readonly inputs: Iterable<string>
  /** The researcher's interpreter, if it is not the one on the PATH. */
  readonly python?: string | undefined
}

const topOf = (name: string): string => name.split('.', 1)[0] ?? ''

function importsOf(source: string, { methods }: PythonLimits): Import[] {
  const code = source.replace(NOT_CODE, '""').replace(/\\\r?\n/g, ' ')
  const stated = [...code.matchAll(IMPORT)].flatMap(([statement, indent, from, list = '']) =>
    list.split(',').flatMap((item) => {
      const last = /^[\s("]*([\p{IDC}.]+|\*)/u.exec(item)?.[1]
      const isConditional = statement.startsWith(':') || (indent !== '' && !statement.startsWith(';'))
      if (last === undefined || from?.startsWith('.')) return []
      return [{ name: from === undefined ? last : `${from}.${last}`, isConditional }]
    }),
  )
  const called = Object.entries(methods).filter(([method]) => code.includes(`.${method}(`))
  const implied = new Set(called.map(([, name]) => name))
  return [...stated, ...implied.values().map((name) => ({ name, isConditional: true }))]
}

/**
 * Returns the script and the Python files in its folder that it imports, directly or transitively, and the files of the
 * installed packages that they need.
 * @param available the top-level modules that the runtime provides; null if unknown
 * @throws AskeeError `cli/usage` for an import that would fail in every task
 */
export async function findScriptAndImports(
  script: string,
  available: ReadonlySet<string> | null,
  { limits, inputs, python }: ScriptSetting,
  context: JobContext,
): Promise<{ files: string[]; packages: InstalledPackages['files'] }> {
  const { root, emit } = context
  const folder = dirname(script)
  const files = new Map([[script, true]])
  const seen = new Set<string>()
  const sources: string[] = []
  const libraries: string[] = []
  const foreign: ForeignImport[] = []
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
    const isInScript = file === script
    for (const [, list = ''] of source.matchAll(NAMED_PACKAGES))
      for (const name of list.match(/[\p{IDC}.-]+/gu) ?? [])
        foreign.push({ name, need: 'named', label, isInScript })
    for (const [, name = ''] of source.matchAll(IMPORT_BY_NAME))
      if (available?.has(topOf(name)) === false)
        foreign.push({ name, need: 'optional', label, isInScript: false })
    for (const { name, isConditional } of importsOf(source, limits)) {
      const [top, isRequired] = [topOf(name), isAlwaysRun && !isConditional]
      if (seen.has(top)) continue
      const isAvailable = available === null || available.has(top) || top.startsWith('_')
      const local = localModule(folder, top, isAvailable, emit)
      // Which modules of a package run is not known.
      for (const path of local) if (!files.has(path)) files.set(path, isRequired && local.length === 1)
      if (local.length === 0 && isAvailable) libraries.push(top)
      if (local.length > 0 || isAvailable) seen.add(top)
      else foreign.push({ name, need: isRequired ? 'required' : 'optional', label, isInScript })
    }
  }
  // Askee 0.5.0 sent no optional package, and one would change the keys of the tasks that it has finished.
  const isEarlierJob = context.usesEarlierRuntime && foreign.every(({ need }) => need === 'optional')
  const imports = isEarlierJob || basename(folder) === FUNCTION_FOLDER ? [] : foreign
  const present = [...(available ?? []), ...seen]
  const packages = await findPackages(imports, { available: present, limits, python }, context)
  const formats = limits.formats.filter(({ reader }) => wantsAdvice && seen.has(reader))
  warnAboutFormats([...inputs], formats, emit)
  if (wantsAdvice && !hasExactIntegers(sources, [...libraries, ...packages.libraries]))
    emit(note('integer-width', INTEGER_NOTICE))
  return { files: [...files.keys()], packages: packages.files }
}

/** Selects the installed packages, and reports them and the imports that would fail. */
async function findPackages(
  imports: readonly ForeignImport[],
  setting: Parameters<typeof selectPackages>[1],
  { emit, signal }: JobContext,
): Promise<InstalledPackages> {
  // Optional packages must not use up the size limit.
  const byNeed = Object.groupBy(imports, ({ need }) => need)
  const sorted = [byNeed.named, byNeed.required, byNeed.optional].flatMap((group) => group ?? [])
  const packages = await selectPackages(sorted, setting, signal)
  const warnings = new Map<string, string>()
  for (const [at, { name, need, label, isInScript }] of sorted.entries()) {
    const problem = packages.problems[at]
    if (typeof problem !== 'string') continue
    // pandas imports pyarrow on the script's behalf.
    const verb = name === 'pyarrow' || need === 'named' ? 'needs' : 'imports'
    const text = `${label} ${verb} ${escapeTerminalText(topOf(name) + problem)}`
    if (need !== 'optional') throw usageError(`${text}. Nothing was sent.`)
    if (isInScript) warnings.set(topOf(name), text)
  }
  for (const text of warnings.values()) emit(warning('missing-import', text))
  if (packages.summary !== null) emit(note('sent-packages', escapeTerminalText(packages.summary)))
  return packages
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
