/** Builds a third-party library on first use, from a pinned source and a recipe. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { AskeeError, systemClock, systemTimers } from '@askee/core'
import { ensureCachedFolder, toolchainCachePath } from './cache.ts'
import { type PinnedSource, unpackSource } from './download.ts'
import { REVISION } from './libraries.ts'
import { reportProgress, type ToolchainOutput } from './output.ts'
import type { ZigInstallation } from './zig.ts'

export interface LibraryRecipe {
  /** The name that people and CMake's `find_package` use. */
  readonly name: string
  readonly version: string
  /** Increase it after changing the recipe, so that cached builds are replaced. Default: 1. */
  readonly revision?: number
  /** An SPDX expression. */
  readonly license: string
  /** How long the build takes, such as `a few minutes`. */
  readonly duration: string
  readonly source: PinnedSource
  /** Matches the names in `#include` that the library provides. */
  readonly headers?: RegExp
  /** For each name of `-l` and of pkg-config, the linker flags that must follow it. */
  readonly libraries: Readonly<Record<string, readonly string[]>>
  /** Installs `include/` and each `lib/libNAME.a` in the context's prefix. */
  build(context: RecipeContext): Promise<void>
}

export interface RecipeContext {
  readonly zig: ZigInstallation
  readonly report: ToolchainOutput
  /** The unpacked source. It is deleted after the build. */
  readonly source: string
  /** The installation folder, with an empty `include` and `lib`. It is renamed after the build. */
  readonly prefix: string
  /** Runs a script in `source` as `askee build sh -ec SCRIPT`, with `$PREFIX` set and a parallel make. */
  shell(script: string): Promise<void>
}

const PROGRESS_INTERVAL_MS = 15_000
const MAX_LOG_CHARACTERS = 3000

/** The folder in which a library is installed once it has been built. */
export function libraryPrefix(recipe: LibraryRecipe): string {
  return join(toolchainCachePath(), folderName(recipe))
}

function folderName({ name, version, revision = 1 }: LibraryRecipe): string {
  return `${name.toLowerCase()}-${version}-${revision}-${REVISION}`
}

/**
 * Returns {@link libraryPrefix}, after building the library if necessary.
 * @throws AskeeError `cli/download`, `cli/toolchain`
 */
export function ensureLibrary(
  recipe: LibraryRecipe,
  zig: ZigInstallation,
  report: ToolchainOutput,
): Promise<string> {
  return ensureCachedFolder(
    folderName(recipe),
    async (prefix) => {
      const { name, version, license, duration } = recipe
      reportProgress(
        report,
        `Building ${name} ${version} (license: ${license}). This happens only once, and takes ${duration}.`,
      )
      const start = systemClock.now()
      const stop = systemTimers.every(PROGRESS_INTERVAL_MS, () =>
        reportProgress(report, `Building ${name}: ${Math.round((systemClock.now() - start) / 1000)} s`),
      )
      try {
        const source = join(prefix, 'source')
        await unpackSource(recipe.source, source)
        for (const folder of ['include', 'lib/pkgconfig'])
          await mkdir(join(prefix, folder), { recursive: true })
        await recipe.build({
          zig,
          report,
          source,
          prefix,
          shell: (script) => runScript(name, script, prefix),
        })
        await rm(source, { recursive: true })
        await writePkgConfigFiles(recipe, prefix)
      } finally {
        stop()
      }
    },
    (text) => reportProgress(report, text),
  )
}

async function runScript(name: string, script: string, prefix: string): Promise<void> {
  // The flags of the build that needs the library must not reach it.
  const inherited = Object.entries(process.env).filter(
    ([variable]) => !/FLAGS$|^(?:MAKE|ac_|CONFIG_)|^(?:LIBS|CPP|CXXCPP|DESTDIR|C\w*PATH)$/.test(variable),
  )
  const env = { ...Object.fromEntries(inherited), PREFIX: prefix, MAKEFLAGS: `-j${availableParallelism()}` }
  const args = [process.argv[1] as string, 'build', 'sh', '-ec', script]
  const cwd = join(prefix, 'source')
  const child = spawn(process.execPath, ['--disable-sigusr1', ...args], {
    cwd,
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let log = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (bytes) => {
      log = (log + bytes).slice(-MAX_LOG_CHARACTERS)
    })
  const [code] = await once(child, 'close')
  if (code !== 0) throw new AskeeError('cli/toolchain', `cannot build ${name}:\n${log.trim()}`)
}

async function writePkgConfigFiles(
  { name, version, libraries }: LibraryRecipe,
  prefix: string,
): Promise<void> {
  const packages = Object.entries(libraries).map(([one, after]) => [one, [`-l${one}`, ...after]] as const)
  // The package's own name, such as zlib, stands for its first library.
  for (const [library, flags] of new Map([[name.toLowerCase(), packages[0]?.[1] ?? []], ...packages])) {
    const text = `prefix=\${pcfiledir}/../..
includedir=\${prefix}/include
libdir=\${prefix}/lib
Name: ${name}
Description: ${name} for Askee tasks
Version: ${version}
Cflags: -I\${includedir}
Libs: -L\${libdir} ${flags.join(' ')}
`
    await writeFile(join(prefix, 'lib/pkgconfig', `${library}.pc`), text)
  }
}
