import { basename, dirname, extname, posix, relative, resolve, sep } from 'node:path'
import { escapeTerminalText } from '@askee/core/text'
import type { JobContext } from '../events.ts'
import { readFileArgument } from '../inputs/files.ts'
import { type MountedFile, toTaskPath, walkFiles } from '../inputs/task-paths.ts'
import type { RunOptions } from '../options.ts'
import { findScriptAndImports } from '../python/imports.ts'
import { withPackages } from '../python/installed.ts'
import { ADDED_MODULES, addStandIns, needsStandIns } from '../python/launcher.ts'
import { findRuntime, type InterpreterRuntime, listRuntimeContents } from '../python/runtime.ts'
import { checkUnsupported, hidesUnsupported } from '../python/unsupported.ts'

/** The program of a run: the user's WebAssembly module, or an interpreter with the user's script. */
export interface ProgramToRun extends InterpreterRuntime {
  /** The path of the script in a task. */
  readonly script?: string
  /** The script and the local modules that it imports. Empty if the program is a WebAssembly module. */
  readonly code: readonly MountedFile[]
  /** The files of the installed packages that the script needs. They are part of `library` too. */
  readonly packages: readonly MountedFile[]
  /** The local modules that the script may import, but that may hold a secret. */
  readonly withheldCode?: readonly string[]
}

/**
 * @param inputs the paths of the tasks' own files
 * @throws AskeeError `cli/usage`, `cli/download`
 */
export async function findProgram(
  path: string,
  options: Pick<RunOptions, 'runtime' | 'files' | 'compareWith' | 'okExit'>,
  context: JobContext,
  inputs: Iterable<string> = [],
): Promise<ProgramToRun> {
  const isPython = extname(path).toLowerCase() === '.py'
  if (!isPython && options.runtime === undefined)
    return { module: path, library: [], args: [basename(path, '.wasm')], env: {}, code: [], packages: [] }
  // A mistyped name must not start a download.
  await readFileArgument(path)
  const runtime = await findRuntime(options.runtime, context)
  const { modules, limits } = await listRuntimeContents(runtime)
  const script = toTaskPath(path, context.root)
  const hasStandIns = isPython && needsStandIns(runtime, script)
  const named = (options.files ?? []).map((file) => basename(file, '.py'))
  if (hasStandIns) named.push(...ADDED_MODULES)
  const available = modules && new Set([...modules, ...named])
  const setting = { limits, runtime, inputs, python: options.compareWith }
  const found = isPython ? await findScriptAndImports(path, available, setting, context) : undefined
  if (found !== undefined && hasStandIns) {
    const checks = found.sources.map((source) => source.checks)
    const isHidden = found.sources
      .slice(1)
      .some((source) => hidesUnsupported(relative(dirname(path), source.path)))
    const wanted = {
      mayFail: isHidden || options.okExit?.includes(1) === true,
      wantsAdvice: found.wantsAdvice,
    }
    checkUnsupported(escapeTerminalText(relative(context.root, path)), checks, wanted, context.emit)
  }
  const files = found?.sources.map((source) => source.path) ?? [path]
  const packages = found?.packages ?? []
  const code = files.flatMap((file) => [
    ...walkFiles(
      resolve(file),
      posix.join(posix.dirname(script), relative(dirname(path), file).replaceAll(sep, '/')),
      context.emit,
    ),
  ])
  const complete = withPackages({ ...runtime, ...(hasStandIns && addStandIns(runtime)) }, packages)
  return { ...complete, script, code, packages, withheldCode: found?.withheld ?? [] }
}
