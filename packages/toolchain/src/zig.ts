/** Finds or downloads Zig, which contains clang, the linker, and the sources of the C and C++ libraries. */
import { execFile, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { AskeeError } from '@askee/core'
import { toolchainCachePath } from './cache.ts'
import type { ToolchainOutput } from './output.ts'
import { fetchWheel, type PinnedWheel } from './wheel.ts'

/** The pinned Zig release. Later ones have a more wasteful malloc, and less accurate exp and log. */
export const ZIG_WHEEL: PinnedWheel = {
  name: 'ziglang',
  version: '0.15.2',
  description: 'the C and C++ compiler (90 MB)',
  diskBytes: 400e6,
  // Linux, macOS and Windows, each for x64 and arm64.
  sha256: [
    '806316453d1ede7174ed3fefb8e5348154629089c3bb5fe812dfd0e172fac130',
    'edc0aa60ec964a4cf462d40f68d7de242ddf37fd9a80f2afaee6397059463230',
    '47af4f85e3e59bd672126cc026d3a01b516cad24b9a9ea075abfe8532f4c6bc1',
    'acae2a9ce67ed249ad68d42c21bc73b5f9d51a33ba5ea42f609f78683e8d9bb7',
    'ca80dc9c70dbdfdd9ee51d000de3501a95d33d9782ab9ab9b56f700484ebcd83',
    'a81ebfc61e1b7aa43a33add23f93b98954d757434f894eb21bd40b176b6688aa',
  ],
}

export interface ZigInstallation {
  readonly command: string
  /** The folder with Zig's headers and library sources. */
  readonly lib: string
}

/** Returns the pinned version of Zig: from the cache, else from PATH, else by downloading it. */
export async function findZig({ note, progress = note }: ToolchainOutput): Promise<ZigInstallation> {
  if (!existsSync(join(toolchainCachePath(), `${ZIG_WHEEL.name}-${ZIG_WHEEL.version}`))) {
    const { stdout } = spawnSync('zig', ['env'], { encoding: 'utf8' })
    const lib = /lib_dir = "(.*)"/.exec(stdout ?? '')?.[1]
    if (lib !== undefined && stdout.includes(`.version = "${ZIG_WHEEL.version}"`))
      return { command: 'zig', lib: resolve(lib.replaceAll('\\\\', '\\')) }
  }
  const folder = join(await fetchWheel(ZIG_WHEEL, { note: progress }), ZIG_WHEEL.name)
  return { command: join(folder, 'zig'), lib: join(folder, 'lib') }
}

/**
 * Runs a step of the toolchain's setup.
 * @throws AskeeError `cli/toolchain` with the step's messages
 */
export async function runSetupCommand(
  command: string,
  args: readonly string[],
  cwd: string,
  env = process.env,
): Promise<void> {
  try {
    await promisify(execFile)(command, args, { cwd, env, maxBuffer: 1 << 26 })
  } catch (cause) {
    const { stderr, message } = cause as { stderr?: string; message: string }
    throw new AskeeError('cli/toolchain', `cannot set up the compiler: ${stderr || message}`, {}, { cause })
  }
}

/** Compiles sources on all CPUs, into `lib<name>.a` in `folder`. */
export async function buildLibrary(
  zig: ZigInstallation,
  folder: string,
  name: string,
  sources: readonly string[],
  flags: (source: string) => readonly string[],
): Promise<void> {
  const objectOf = (source: string): string => `${basename(source)}.o`
  const run = (...args: string[]): Promise<void> => runSetupCommand(zig.command, args, folder)
  const pending = sources.values()
  const worker = async (): Promise<void> => {
    for (const source of pending)
      await run('clang', ...flags(source), '-w', '-c', source, '-o', objectOf(source))
  }
  // All compilers must have ended before a failure deletes their folder.
  for (const outcome of await Promise.allSettled(Array.from({ length: availableParallelism() }, worker)))
    if (outcome.status === 'rejected') throw outcome.reason
  await run('ar', 'rcs', `lib${name}.a`, ...sources.map(objectOf))
}
