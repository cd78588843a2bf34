/**
 * Runs a program of the Python package's folder `_shipping`, which need not be installed. The program reads a request from
 * standard input, and prints its answer as the last line. Both are JSON.
 */
import { execFile } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { dirname, join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { orUndefined } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { ProgramFile } from '@askee/wasi'

const SHIPPING = fileURLToPath(new URL('../../../python/src/askee/_shipping', import.meta.url))
/** The only module outside that folder which the programs import. */
const LIMITS = fileURLToPath(new URL('../../../python/src/askee/_limits.py', import.meta.url))
/**
 * Its arguments are the Python package's folder and the program's name. The current folder, which may hold uploaded files, is
 * removed from `sys.path` first. Empty packages take the place of the two `__init__.py`, which would load the whole client.
 * It also runs as a task, in the CPython 3.12 that `--runtime` may name.
 */
const LOADER = `import sys
sys.path[:] = filter(None, sys.path)
if sys.version_info < (3, 12): sys.exit("it is older than Python 3.12")
folder, program = sys.argv[1:]
for name, path in ("askee_command", folder), ("askee_command._shipping", folder + "/_shipping"):
    sys.modules[name] = type(sys)(name)
    sys.modules[name].__path__ = [path]
__import__("askee_command._shipping." + program + ".command", fromlist=["main"]).main()`
export const MAX_ANSWER_BYTES = 128 * MIB

/** A subfolder of `_shipping` with a `command.py`. */
type Program = 'packages' | 'scripts'

interface NativeOptions {
  /** Whether Python ignores its installed packages and environment variables. It then starts faster. */
  readonly isIsolated?: boolean
  readonly timeout?: number
  readonly signal?: AbortSignal | undefined
}

/**
 * Runs a program with the researcher's Python, and returns its standard output.
 * @throws Error with the last line of its standard error, if it fails
 */
export async function runNatively(
  executable: string,
  program: Program,
  request: object,
  { isIsolated = false, timeout, signal }: NativeOptions,
): Promise<string> {
  const args = [...(isIsolated ? ['-I', '-S'] : []), '-B', '-c', LOADER, dirname(SHIPPING), program]
  const options = { signal, timeout, maxBuffer: MAX_ANSWER_BYTES, windowsHide: true }
  try {
    const running = promisify(execFile)(executable, args, options)
    // A Python that exits early is reported below.
    running.child.stdin?.on('error', () => {}).end(JSON.stringify(request))
    return (await running).stdout
  } catch (error) {
    throw createProgramError((error as { stderr?: string }).stderr ?? '')
  }
}

/** Returns the files with which a task runs a program, and the arguments that follow the interpreter's. */
export function describeAsTask(program: Program): { files: ProgramFile[]; args: string[] } {
  const modules = globSync(['*.py', `${program}/*.py`], { cwd: SHIPPING }).map((name) => ({
    path: `package/_shipping/${name.replaceAll(sep, '/')}`,
    bytes: readFileSync(join(SHIPPING, name)),
  }))
  const files = [
    { path: 'loader.py', bytes: Buffer.from(LOADER) },
    { path: 'package/_limits.py', bytes: readFileSync(LIMITS) },
    ...modules,
  ]
  return { files, args: ['loader.py', 'package', program] }
}

/** Parses a program's standard output. Returns undefined if it does not end with JSON. */
export function parseAnswer(stdout: string): unknown {
  return orUndefined(() => JSON.parse(lastLine(stdout)))
}

export function createProgramError(stderr = ''): Error {
  return new Error(lastLine(stderr).slice(0, 200) || 'it gave no answer')
}

const lastLine = (text: string): string => text.trim().split('\n').at(-1) ?? ''
