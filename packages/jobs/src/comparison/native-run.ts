import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  constants,
  mkdtempSync,
  openSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs'
import { copyFile, mkdir, readdir, readFile, symlink, utimes, writeFile } from 'node:fs/promises'
import { constants as osConstants, tmpdir } from 'node:os'
import { dirname, join, sep } from 'node:path'
import { assertDiskSpace, orUndefined, systemTimers } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { ProgramFile, ProgramOutput } from '@askee/wasi'
import { tryStat } from '../inputs/files.ts'
import type { MountedFile } from '../inputs/task-paths.ts'
import type { Containment, View } from './containment.ts'
import { EXTERNAL_SIGNALS } from './rules.ts'

export const MAX_COMPARED_BYTES = 64 * MIB
export const TOO_LARGE = `the output exceeds ${MAX_COMPARED_BYTES / MIB} MiB`
const SIZE_POLL_MS = 200
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
const HAS_GROUPS = process.platform !== 'win32'

export interface NativeOutput extends ProgramOutput {
  /** The signal with which the program crashed. */
  readonly signal?: string | null
}

export interface NativeCommand {
  readonly executable: string
  /** The command line, starting with the name that the program sees as its own. */
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly stdin: Uint8Array | undefined
  readonly files: readonly ProgramFile[]
  readonly folders?: readonly string[] | undefined
  readonly shared: readonly MountedFile[]
  /** The names of sent files and folders that lie outside the working directory. A task finds them at `../NAME` too. */
  readonly outsideNames?: readonly string[]
  /** Returns the local file that a path in the task comes from. Its copy gets the same times. */
  readonly sourceOf?: (path: string) => string | undefined
  /** Whether the shared files are linked. Otherwise they are copied, so that the program cannot change the originals. */
  readonly linksShared: boolean
  /** Without it, the program has the user's rights and variables. */
  readonly containment?: Containment | undefined
  /** The sent files that a contained program may seek at their local paths. Those without a path in the task are packages. */
  readonly localFiles?: readonly { readonly source: string; readonly path?: string }[]
}

/**
 * Runs a command natively, in a temporary folder that has a task's files. No process or file remains afterwards.
 * @throws Error with the reason why there is no output, or the reason of `signal`
 */
export async function runNatively(command: NativeCommand, signal: AbortSignal): Promise<NativeOutput> {
  signal.throwIfAborted()
  const scratch = realpathSync(mkdtempSync(join(tmpdir(), 'askee-native-')))
  const at = (name: string): string => join(scratch, name)
  let pid: number | undefined
  const kill = (): void => {
    try {
      if (pid !== undefined) process.kill(HAS_GROUPS ? -pid : pid, 'SIGKILL')
    } catch {
      // It has ended.
    }
    pid = undefined
  }
  using _cleanup = cleanUpEvenOnExit(() => {
    kill()
    rmSync(scratch, { recursive: true, force: true, maxRetries: 3 })
  })
  const [cwd, home, temporary] = [at('work/task'), at('work/home'), at('work/tmp')]
  await Promise.all(
    [cwd, join(home, '.cache'), temporary].map((folder) => mkdir(folder, { recursive: true })),
  )
  await writeFile(at('stdin'), command.stdin ?? '')
  const given = await placeFiles(cwd, command, signal)
  const { containment } = command
  const [launcher, ...options] = (await containment?.prepare(describeView(command, scratch, cwd))) ?? []
  // Node's pipes are sockets, which a program can neither seek in nor open as /dev/stdout.
  const stdio = [openSync(at('stdin'), 'r'), openSync(at('stdout'), 'a'), openSync(at('stderr'), 'a')]
  // A link fails if its name is taken, or if Windows forbids links.
  for (const name of command.outsideNames ?? [])
    orUndefined(() => symlinkSync(join(cwd, name), at(`work/${name}`)))
  const [argv0, ...args] = command.args
  const inherited = containment ? { ...containment.env, HOME: home, MPLCONFIGDIR: temporary } : process.env
  const env = { ...inherited, TMPDIR: temporary, PWD: cwd, ...command.env }
  const child = spawn(launcher ?? command.executable, launcher ? [...options, ...command.args] : args, {
    argv0,
    cwd,
    env,
    stdio,
    detached: HAS_GROUPS,
    windowsHide: true,
  })
  pid = child.pid
  stdio.forEach(closeSync)
  const isTooLarge = (): boolean => totalSize([at('stdout'), at('stderr')]) > MAX_COMPARED_BYTES
  const stopPolling = systemTimers.every(SIZE_POLL_MS, () => {
    if (signal.aborted || isTooLarge()) kill()
  })
  const [exitCode, childSignal] = await once(child, 'exit').finally(stopPolling)
  // bubblewrap reports a signal as a shell does.
  const isKilled = launcher !== undefined && exitCode === 128 + osConstants.signals.SIGKILL
  const killedBy = isKilled ? 'SIGKILL' : childSignal
  if (!HAS_GROUPS) pid = undefined
  kill()
  signal.throwIfAborted()
  if (isTooLarge()) throw new Error(TOO_LARGE)
  if (EXTERNAL_SIGNALS.includes(killedBy)) throw new Error(`the native run ended with ${killedBy}`)
  if ([cwd, home].some((folder) => realpathSync(folder) !== folder))
    throw new Error('the native run replaced its folder with a link')
  // A task returns its home folder too, without the caches.
  rmSync(join(home, '.cache'), { recursive: true, force: true })
  const inHome = (await readCreatedFiles(home)).map((file) => ({ ...file, path: `home/${file.path}` }))
  const created = [...(await readCreatedFiles(cwd, given)), ...inHome]
  const files = created.map(({ path, bytes }) => ({ path, bytes: asRoot(bytes, cwd) }))
  return {
    exitCode,
    signal: killedBy,
    files,
    stdout: asRoot(await readFile(at('stdout')), cwd),
    stderr: await readFile(at('stderr')),
  }
}

function describeView(
  { shared, linksShared, localFiles = [] }: NativeCommand,
  scratch: string,
  cwd: string,
): View {
  const originals = linksShared ? shared.map(({ source }) => source) : []
  const mirrored = new Map(localFiles.map(({ source, path }) => [source, path ? join(cwd, path) : source]))
  for (const source of originals) mirrored.delete(source)
  return { scratch, writable: dirname(cwd), originals, mirrored }
}

/** Calls `cleanUp` on disposal, or before this process ends. */
function cleanUpEvenOnExit(cleanUp: () => void): Disposable {
  const dispose = (): void => {
    process.off('exit', dispose)
    for (const name of SIGNALS) process.off(name, interrupt)
    cleanUp()
  }
  const interrupt = (name: NodeJS.Signals): void => {
    dispose()
    if (process.listenerCount(name) === 0) process.kill(process.pid, name)
  }
  process.on('exit', dispose)
  for (const name of SIGNALS) process.prependListener(name, interrupt)
  return { [Symbol.dispose]: dispose }
}

/** @returns the state of each file, by its path */
async function placeFiles(
  folder: string,
  command: NativeCommand,
  signal: AbortSignal,
): Promise<Map<string, string>> {
  const files = new Map([...command.shared, ...command.files].map((file) => [file.path, file]))
  for (const [path, file] of files) {
    signal.throwIfAborted()
    const target = join(folder, path)
    await mkdir(dirname(target), { recursive: true })
    if ('bytes' in file) await writeFile(target, file.bytes, { flag: 'wx' })
    else if (command.linksShared) await symlink(file.source, target)
    else {
      assertDiskSpace(folder, statSync(file.source).size)
      await copyFile(file.source, target, constants.COPYFILE_FICLONE)
    }
    // A program that depends on the times must see those that its task sees.
    const source = 'bytes' in file || !command.linksShared ? command.sourceOf?.(path) : undefined
    const original = source === undefined ? undefined : statSync(source, { throwIfNoEntry: false })
    if (original) await utimes(target, original.atime, original.mtime)
    // Otherwise a write in the same tick of the clock would not show.
    else if ('bytes' in file) await utimes(target, 0, 0)
  }
  for (const path of command.folders ?? []) await mkdir(join(folder, path), { recursive: true })
  return new Map(files.keys().map((path) => [path, stateOf(join(folder, path))]))
}

/** Returns a text that changes if the file is written or replaced. */
function stateOf(path: string): string {
  const { ino, size, mtimeMs } = tryStat(path) ?? {}
  return [ino, size, mtimeMs].join()
}

/** Reads the files below a folder, if it exists, except the unchanged ones of `given`. @throws Error if they are too large to compare */
export async function readCreatedFiles(
  folder: string,
  given: ReadonlyMap<string, string> = new Map(),
): Promise<ProgramFile[]> {
  const all = tryStat(folder) ? await Array.fromAsync(listFiles(folder)) : []
  const paths = all.filter((path) => given.get(path) !== stateOf(join(folder, path)))
  if (totalSize(paths.map((path) => join(folder, path))) > MAX_COMPARED_BYTES) throw new Error(TOO_LARGE)
  const files: ProgramFile[] = []
  for (const path of paths) files.push({ path, bytes: await readFile(join(folder, path)) })
  return files
}

/** Follows no link, unlike a recursive `readdir`: one could lead to files that the program itself may not read. */
async function* listFiles(folder: string, prefix = ''): AsyncGenerator<string> {
  for (const entry of await readdir(join(folder, prefix), { withFileTypes: true })) {
    if (entry.isDirectory()) yield* listFiles(folder, `${prefix}${entry.name}/`)
    else if (entry.isFile()) yield prefix + entry.name
  }
}

function totalSize(paths: readonly string[]): number {
  return paths.reduce((sum, path) => sum + (tryStat(path)?.size ?? 0), 0)
}

/** Replaces the path of the working directory with `/`, as a task sees it. */
function asRoot(bytes: Uint8Array, cwd: string): Uint8Array {
  const [text, path] = [Buffer.from(bytes).toString('latin1'), Buffer.from(cwd).toString('latin1')]
  return Buffer.from(text.replaceAll(path + sep, '/').replaceAll(path, '/'), 'latin1')
}
