/** Compiles the SQLite driver from the sources in its npm package, for systems that are too old for its prebuilt library. */
import { existsSync } from 'node:fs'
import { chmod, copyFile, readFile, rm, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { renameWithRetry } from '@askee/core'
import { ensureCachedFolder } from './cache.ts'
import { reportProgress, type ToolchainOutput } from './output.ts'
import { findZig, runSetupCommand } from './zig.ts'

/** The oldest glibc that Node runs on. Zig links the C++ library statically. */
const TARGET = `${process.arch === 'arm64' ? 'aarch64' : 'x86_64'}-linux-gnu.2.28`
const COMMON_FLAGS = ['-target', TARGET, '-O2', '-g0', '-fPIC', '-w', '-DNDEBUG']
/** The flags of the driver's `binding.gyp`. */
const ADDON_FLAGS = [
  ...['-DNAPI_VERSION=10', '-DNAPI_DISABLE_CPP_EXCEPTIONS', '-DNODE_API_SWALLOW_UNTHROWABLE_EXCEPTIONS'],
  ...['-std=c++20', '-fvisibility=hidden', '-shared', '-s', '-Wl,-Bsymbolic'],
]
const LIBRARY = 'sqlite.node'

/**
 * Replaces the driver's prebuilt library for Linux. The result is cached, so another installation of the same version only
 * copies it.
 * @param driver the folder of the npm package
 * @throws AskeeError `cli/download` or `cli/toolchain`
 */
export async function rebuildSqliteDriver(driver: string, output: ToolchainOutput): Promise<void> {
  const { version } = JSON.parse(await readFile(join(driver, 'package.json'), 'utf8'))
  const fill = (folder: string): Promise<void> => compile(driver, folder, output)
  const built = await ensureCachedFolder(`sqlite-${version}-${TARGET}`, fill, output.note)
  const library = join(driver, 'prebuilds', `linux-${process.arch}.node`)
  // A running process may have mapped the old file, so it is not overwritten.
  const copy = `${library}.${process.pid}`
  await copyFile(join(built, LIBRARY), copy)
  // Whatever the builder's umask, every user of the installation loads it, and no other may change it.
  await chmod(copy, 0o755)
  await renameWithRetry(copy, library)
}

async function compile(driver: string, folder: string, output: ToolchainOutput): Promise<void> {
  const zig = await findZig(output)
  reportProgress(output, 'Compiling SQLite for this system. This takes a few minutes, and happens only once.')
  const scratch = join(folder, 'zig-cache')
  const env = { ZIG_GLOBAL_CACHE_DIR: scratch, ZIG_LOCAL_CACHE_DIR: scratch, ...process.env }
  const run = (compiler: string, ...args: string[]): Promise<void> =>
    runSetupCommand(zig.command, [compiler, ...COMMON_FLAGS, ...args], folder, env)
  const settings = await readFile(join(driver, 'deps/defines.gypi'), 'utf8')
  const defines = [...settings.matchAll(/'([A-Z][^']*)'/g)].map(([, define]) => `-D${define}`)
  const [sqlite, object] = [join(driver, 'deps/sqlite3'), join(folder, 'sqlite3.o')]
  const source = join(folder, 'sqlite3.c')
  await writeFile(source, await readSqliteSource(sqlite))
  await run('cc', ...defines, '-std=c99', '-D_GNU_SOURCE', `-I${sqlite}`, '-c', source, '-o', object)
  const includes = [
    sqlite,
    dirname(createRequire(join(driver, 'package.json')).resolve('node-addon-api')),
    join(process.execPath, '../../include/node'),
  ].map((path) => `-I${path}`)
  await run('c++', ...ADDON_FLAGS, ...includes, join(driver, 'src/better_sqlite3.cpp'), object, '-o', LIBRARY)
  for (const path of [scratch, source, object]) await rm(path, { recursive: true, force: true })
}

/** Askee's package has the source compressed, and a checkout has it plain. */
async function readSqliteSource(folder: string): Promise<Uint8Array> {
  const path = join(folder, 'sqlite3.c')
  return existsSync(path) ? readFile(path) : gunzipSync(await readFile(`${path}.gz`))
}
