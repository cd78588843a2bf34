/** How a task starts a Python script, and the stand-ins that it installs first: docs/internals/execution.md, "Stand-ins". */
import { readdirSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { ImageFile } from '../inputs/common-files.ts'
import type { MountedFile } from '../inputs/task-paths.ts'
import { RUNTIME_GENERATION } from './generation.ts'

/**
 * Python code that runs the script named by the next argument. It extends `sys.path`, because the default runtime's isolated
 * mode would hide the modules beside the script and those sent with `--files`.
 */
export const LAUNCHER = `import os, sys
__file__ = sys.argv[0] = sys.argv.pop(1)
sys.path[:] = [os.path.dirname(os.path.abspath(__file__)), *filter(None, sys.path), os.getcwd()]
del os, sys
exec(compile(open(__file__, "rb").read(), __file__, "exec"))`

/** The modules that exist only as stand-ins. `stand_ins/__init__.py` has the same list. */
export const ADDED_MODULES = ['fcntl', 'grp', 'pwd', 'readline', 'resource', 'syslog', 'termios']
/** The script that runs the Python package's functions. It brings its own copy of the stand-ins. */
export const FUNCTION_SCRIPT = '.askee/main.py'
const FOLDER = '/usr/share/askee'
const PACKAGE = '_askee_stand_ins'
/** The modules that observe a script. A task has them in the package of the stand-ins. */
const OBSERVER_FILES = [
  'callers.py',
  'observation.py',
  'paths.py',
  'replacements.py',
  'script.py',
  'time_zone.py',
  'variables.py',
]
/** Where `_guest/script.py` looks for the aliases of absolute paths. */
export const ALIASES_FILE = `${FOLDER}/aliases`
const INSTALL = `import sys
sys.path.insert(0, "${FOLDER}")
__import__("${PACKAGE}").install()
del sys.path[0]
`

interface Runtime {
  readonly args: readonly string[]
  readonly library: readonly MountedFile[]
}

/** Whether a script gets the stand-ins. An interpreter with a built-in library may hide other files below `/usr`. */
export function needsStandIns({ args, library }: Runtime, script: string): boolean {
  return args.at(-1) === LAUNCHER && library.length > 0 && script !== FUNCTION_SCRIPT
}

export function addStandIns({ args, library }: Runtime): Runtime {
  const folder = fileURLToPath(new URL('../../../python/src/askee/_guest', import.meta.url))
  const names = readdirSync(join(folder, 'stand_ins')).filter((name) => name.endsWith('.py'))
  const files = [...names.sort().map((name) => `stand_ins/${name}`), ...OBSERVER_FILES].map((name) => {
    const source = join(folder, name)
    return { path: `${FOLDER}/${PACKAGE}/${basename(name)}`, source, size: statSync(source).size }
  })
  return { args: args.with(-1, INSTALL + LAUNCHER), library: [...library, ...files] }
}

/** Whether a runtime's tasks report what they did, which the stand-ins arrange. */
export function hasStandIns(library: readonly MountedFile[]): boolean {
  return library.some(isStandIn)
}

function isStandIn({ path }: MountedFile): boolean {
  return path.startsWith(`${FOLDER}/${PACKAGE}/`)
}

/** Returns the library as a task's key covers it, or undefined if it has no stand-ins. */
export function replaceStandInsByGeneration(library: readonly MountedFile[]): ImageFile[] | undefined {
  const first = library.findIndex(isStandIn)
  if (first < 0) return undefined
  const [path, bytes] = [`${FOLDER}/${PACKAGE}/generation`, Buffer.from(String(RUNTIME_GENERATION))]
  const generation = { path, source: path, size: bytes.byteLength, bytes }
  return library.filter((file) => !isStandIn(file)).toSpliced(first, 0, generation)
}
