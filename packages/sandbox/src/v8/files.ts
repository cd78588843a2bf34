import { access, readdir, readFile, realpath } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { AskeeError } from '@askee/core'
import { readElfDependencies } from './elf.ts'

/** A host file and its path inside the warden's sandbox root. */
export interface SandboxFileMapping {
  readonly inside: string
  readonly outside: string
}

/** The files that Node needs to start the runner. */
export interface V8RuntimeFiles {
  /** The dynamic loader; null for a Node that was linked statically. */
  readonly interpreter: SandboxFileMapping | null
  readonly files: readonly SandboxFileMapping[]
}

export interface V8RuntimeFilesInit {
  /** Path of the Node binary. */
  readonly program: string
  /** Directory of the runner script and its imports. */
  readonly child: string
  /** Path of the native library that installs the runner's final seccomp filter. */
  readonly seal: string
}

/** Directory of the script and the seal library inside the sandbox root. */
export const RUNNER_FOLDER_IN_SANDBOX = '/runner/'
const USUAL_FOLDERS = ['/lib64', '/usr/lib64', '/lib', '/usr/lib'] as const
const MOST_LIBRARIES = 24

/**
 * Lists the files that the runner needs, following the ELF headers of Node and its libraries.
 * @throws AskeeError `sandbox/elf` if one is missing or corrupt
 */
export async function listV8RuntimeFiles(init: V8RuntimeFilesInit): Promise<V8RuntimeFiles> {
  const { interpreter } = await readElfDependencies(init.program)
  const scripts = (await readdir(init.child)).filter((name) => name.endsWith('.cjs'))
  const files = [
    ...(await librariesOf(init.program, interpreter)),
    ...scripts.map((name) => ({ inside: RUNNER_FOLDER_IN_SANDBOX + name, outside: join(init.child, name) })),
    { inside: `${RUNNER_FOLDER_IN_SANDBOX}seal.node`, outside: init.seal },
  ]
  return { interpreter: interpreter === null ? null : { inside: interpreter, outside: interpreter }, files }
}

/** Lists the libraries that a program needs, directly or not. The sandbox has them all in one directory on the loader's path. */
async function librariesOf(program: string, interpreter: string | null): Promise<SandboxFileMapping[]> {
  const mapped = await mappedLibraries()
  const found = new Map<string, string>()
  const queue = [program]
  for (const path of queue) {
    const { libraries, folders } = await readElfDependencies(path)
    const own = folders.map((folder) => folder.replace(/\$ORIGIN|\$\{ORIGIN\}/g, () => dirname(path)))
    for (const name of libraries) {
      // The loader is already mapped when it resolves dependencies.
      if (found.has(name) || name === basename(interpreter ?? '')) continue
      const library = await findLibrary(name, own, mapped)
      if (found.size === MOST_LIBRARIES) {
        throw new AskeeError('sandbox/elf', `expected at most ${MOST_LIBRARIES} libraries, found ${name} too`)
      }
      found.set(name, library)
      queue.push(library)
    }
  }
  return [...found].map(([name, outside]) => ({ inside: `/lib/${name}`, outside }))
}

/** Returns the libraries loaded by this process. The runner uses the same Node binary, so it needs the same files. */
async function mappedLibraries(): Promise<ReadonlySet<string>> {
  const maps = await readFile('/proc/self/maps', 'utf8').catch(() => '')
  const paths = maps.split('\n').map((line) => line.slice(line.indexOf('/')))
  return new Set(paths.filter((path) => path.startsWith('/') && /\.so(\.|$)/.test(path)))
}

async function findLibrary(
  name: string,
  folders: readonly string[],
  mapped: ReadonlySet<string>,
): Promise<string> {
  const loaded = [...mapped].map((path) => dirname(path))
  let first: string | undefined
  for (const folder of new Set([...folders, ...loaded, ...USUAL_FOLDERS])) {
    const path = join(folder, name)
    const exists = await access(path).then(
      () => true,
      () => false,
    )
    if (!exists) continue
    if (mapped.has(await realpath(path))) return path
    first ??= path
  }
  if (first !== undefined) return first
  throw new AskeeError('sandbox/elf', `expected the library ${name}, but did not find it`)
}
