/** Finds the local modules and installed packages that are sent with a script, and emits advice on its code. */
import { basename, dirname } from 'node:path'
import { escapeTerminalText } from '@askee/core/text'
import { usageError } from '../errors.ts'
import { type Emit, type JobContext, note, warning } from '../events.ts'
import { type AnalysisSetting, SourceAnalyzer } from './analysis.ts'
import { type InstalledPackages, NEEDS, type PackageImport, selectPackages } from './installed.ts'
import { NO_ADVICE, type PythonLimits } from './limits.ts'
import { OwnModules } from './own-modules.ts'
import { type Source, SourceReader } from './sources.ts'

/** The comments that name packages, as `modules=` and `exclude_modules=` do for a function. */
const NAMED_PACKAGES = /^[ \t]*# askee: modules=(.*)/gm
const EXCLUDED_PACKAGES = /^[ \t]*# askee: exclude_modules=(.*)/gm
/** The folder of the script that runs a function's calls. The Python package has already chosen their packages. */
const FUNCTION_FOLDER = '.askee'

/** An import of a module that neither the runtime nor the script's folder has. */
interface ForeignImport extends PackageImport {
  /** The importing file, as messages show it. */
  readonly label: string
  readonly isInScript: boolean
}

export interface ScriptSetting extends AnalysisSetting {
  /** The paths of the tasks' own files. */
  readonly inputs: Iterable<string>
}

interface ScriptFiles {
  /** The script, followed by its local modules. The tasks' keys depend on their order. */
  readonly sources: readonly Source[]
  readonly packages: InstalledPackages['files']
  /** The modules that the script may import, but that may hold a secret. */
  readonly withheld: string[]
  readonly wantsAdvice: boolean
}

const topOf = (name: string): string => name.split('.', 1)[0] ?? ''

const isNecessary = ({ need }: PackageImport): boolean => need === 'named' || need === 'required'

/** Returns the imports that a file states, and those that the names of its methods imply. */
function listImports({ imports, checks }: Source, { methods }: PythonLimits): Source['imports'] {
  const implied = new Set(checks?.methods.flatMap((method) => methods[method] ?? []))
  return [...imports, ...implied.values().map((name) => ({ name, isNested: true }))]
}

/** Returns the packages that a file names in a comment. */
function listNamedPackages({ text }: Source, comment: RegExp): string[] {
  return [...text.matchAll(comment)].flatMap(([, list = '']) => list.match(/[\p{IDC}.-]+/gu) ?? [])
}

/**
 * Returns the script and the Python files in its folder that it can import, directly or transitively, and the files of the
 * installed packages that they need.
 * @param available the top-level modules that the runtime provides; null if unknown
 * @throws AskeeError `cli/usage` for an import that would fail in every task
 */
export async function findScriptAndImports(
  script: string,
  available: ReadonlySet<string> | null,
  setting: ScriptSetting,
  context: JobContext,
): Promise<ScriptFiles> {
  const { limits, inputs, runtime, python } = setting
  const { emit } = context
  const folder = dirname(script)
  const isFunctionScript = basename(folder) === FUNCTION_FOLDER
  const analyzer = isFunctionScript ? undefined : new SourceAnalyzer(setting, context)
  const reader = new SourceReader(script, analyzer, context)
  /** Whether each file runs in every task. The loop below also visits the files that it adds. */
  const files = new Map([[script, true]])
  const required = new Set<string>()
  const seen = new Set<string>()
  const own = new OwnModules(folder, emit)
  const sources = new Map<string, Source>()
  const foreign: ForeignImport[] = []
  const excluded = new Set<string>()
  const isInRuntime = (top: string): boolean =>
    available === null || available.has(top) || top.startsWith('_')
  const wantsAdvice = !(await reader.read(script)).text.includes(NO_ADVICE)
  for (const [file, isAlwaysRun] of files) {
    const source = await reader.read(file, own.candidates)
    sources.set(file, source)
    const { label } = source
    const isInScript = file === script
    own.follow(source, isInScript)
    if (isAlwaysRun) checkRunnable(source, emit)
    if (wantsAdvice) warnAboutPitfalls(source, emit)
    for (const name of listNamedPackages(source, NAMED_PACKAGES)) {
      const top = topOf(name)
      if (own.find(top, isInRuntime(top)).length === 0)
        foreign.push({ name, need: 'named', label, isInScript })
      else own.needWhole(top)
    }
    for (const name of listNamedPackages(source, EXCLUDED_PACKAGES)) {
      excluded.add(topOf(name))
      foreign.push({ name, need: 'excluded', label, isInScript })
    }
    for (const name of source.importsByName)
      if (available?.has(topOf(name)) === false)
        foreign.push({ name, need: 'optional', label, isInScript: false })
    for (const { name, isNested } of listImports(source, limits)) {
      const [top, isRequired] = [topOf(name), isAlwaysRun && !isNested]
      if (seen.has(top)) continue
      const isAvailable = isInRuntime(top)
      const optionalNeed = source.checks?.fallbacks.includes(top) ? 'guarded' : 'optional'
      const local = excluded.has(top) ? [] : own.find(top, isAvailable)
      // Which modules of a package run is not known.
      if (isRequired && local.length === 1) required.add(local[0] as string)
      // The Python package has laid out only what a function needs.
      if (isFunctionScript) own.needWhole(top)
      if (local.length > 0 || isAvailable) seen.add(top)
      else foreign.push({ name, need: isRequired ? 'required' : optionalNeed, label, isInScript })
    }
    for (const path of await own.choose()) if (!files.has(path)) files.set(path, required.has(path))
  }
  const { withheld, sentences } = await own.describeWithheld()
  if (withheld.length > 0) emit(note('sent-packages', sentences.join('. ')))
  const imports = isFunctionScript ? [] : foreign
  const present = [...(available ?? []), ...seen]
  const packages = await findPackages(
    imports,
    { available: present, guesses: own.guesses, limits, runtime, python },
    context,
  )
  const formats = limits.formats.filter(({ reader }) => wantsAdvice && seen.has(reader))
  warnAboutFormats([...inputs], formats, emit)
  const ordered = [...new Set([script, ...own.candidates])].flatMap((path) => sources.get(path) ?? [])
  return { sources: ordered, packages: packages.files, withheld, wantsAdvice }
}

function checkRunnable({ label, error, checks, isUtf16, isRejected }: Source, emit: Emit): void {
  if (isUtf16)
    throw usageError(
      `${label} is saved as UTF-16, which Python cannot run. Save it as UTF-8. Nothing was sent.`,
    )
  if (error === null) return
  const detail = escapeTerminalText(error)
  if (isRejected)
    throw usageError(
      `the volunteers' Python cannot parse ${label} (${detail}), so every task would fail. Nothing was sent.`,
    )
  const cause = checks === null ? `Python cannot parse ${label} (${detail})` : `${label} has ${detail}`
  emit(warning('unchecked-script', `${cause}, so only its imports were checked`))
}

function warnAboutPitfalls({ label, checks }: Source, emit: Emit): void {
  for (const { line, advice } of checks?.pitfalls ?? [])
    emit(warning('advice', `${label} ${escapeTerminalText(`has \`${line}\`. ${advice}`)}`))
}

/** Selects the installed packages, and reports them and the imports that would fail. */
async function findPackages(
  imports: readonly ForeignImport[],
  setting: Parameters<typeof selectPackages>[1],
  { emit, signal }: JobContext,
): Promise<InstalledPackages> {
  const sorted = NEEDS.flatMap((need) => imports.filter((one) => one.need === need))
  const packages = await selectPackages(sorted, setting, signal)
  const warnings = new Map<string, string>()
  for (const [at, imported] of sorted.entries()) {
    const { name, need, label, isInScript } = imported
    const problem = packages.problems[at]
    if (typeof problem !== 'string') continue
    // pandas imports pyarrow on the script's behalf.
    const verb = name === 'pyarrow' || need === 'named' ? 'needs' : 'imports'
    const text = `${label} ${verb} ${escapeTerminalText(topOf(name) + problem)}`
    if (isNecessary(imported)) throw usageError(`${text}. Nothing was sent.`)
    if (isInScript) warnings.set(topOf(name), text)
  }
  for (const text of warnings.values()) emit(warning('missing-import', text))
  for (const text of packages.warnings) emit(warning('sent-packages', escapeTerminalText(text)))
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
