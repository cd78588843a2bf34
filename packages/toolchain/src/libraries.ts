/** Builds the libraries that programs link with. Each is built once, into the cache. */
import { createHash } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { copyFile, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ensureCachedFolder, toolchainCachePath } from './cache.ts'
import { libcIncludeFolders, writeHeaders } from './headers.ts'
import { MATH_WRAPPERS } from './libc-math.ts'
import { ADDED_SOURCES, writeLibcSources } from './libc-sources.ts'
import { reportProgress, type ToolchainOutput } from './output.ts'
import { readPatches } from './patches.ts'
import { hideFolders } from './private-folders.ts'
import { buildLibrary, runSetupCommand, ZIG_WHEEL, type ZigInstallation } from './zig.ts'

/** The sources of the functions that wasi-libc lacks. */
export const RUNTIME: string = fileURLToPath(new URL('../runtime/', import.meta.url))
/**
 * The version that is part of each cached library's name. Increase it after changing a compiler flag in this file, the code in
 * headers.ts, the build of libf2c, or a header of libc++.
 */
export const REVISION: string = `${ZIG_WHEEL.version}-1`

/** The files that Zig builds for a C program, in link order. */
export const LIBC_FILES: readonly string[] = ['crt1-command.o', 'libc.a', 'libzigc.a', 'libcompiler_rt.a']

const TARGET_FLAGS = [
  ...['--no-default-config', '--target=wasm32-wasi', '-mcpu=lime1', '-msimd128', '-mbulk-memory'],
  ...['-nostdinc', '-mllvm', '-wasm-enable-sjlj', '-D_REENTRANT'],
  ...['SIGNAL', 'MMAN', 'GETPID', 'PROCESS_CLOCKS'].map((feature) => `-D_WASI_EMULATED_${feature}`),
]

/** Macros that replace libc++'s configuration header, which Zig does not ship. */
const LIBCXX_CONFIGURATION = [
  ...['ABI_VERSION=1', 'ABI_NAMESPACE=__1', 'PSTL_BACKEND_SERIAL', 'DISABLE_VISIBILITY_ANNOTATIONS'],
  'HARDENING_MODE_DEFAULT=_LIBCPP_HARDENING_MODE_NONE',
  ...['THREADS', 'THREAD_API_PTHREAD', 'MONOTONIC_CLOCK', 'MUSL_LIBC'].map((name) => `HAS_${name}=1`),
  ...['FILESYSTEM', 'RANDOM_DEVICE', 'LOCALIZATION', 'UNICODE'].map((name) => `HAS_${name}=1`),
  ...['WIDE_CHARACTERS', 'TERMINAL'].map((name) => `HAS_${name}=1`),
].map((setting) => `-D_LIBCPP_${setting}`)

/** The flags that every compilation for a task needs. */
export async function resolveCompilerFlags(zig: ZigInstallation, isCxx: boolean): Promise<string[]> {
  const headers = await ensureCachedFolder(`headers-${REVISION}`, (folder) => writeHeaders(zig, folder))
  const cxx = isCxx
    ? [join(RUNTIME, 'include-c++'), join(zig.lib, 'libcxx/include'), join(zig.lib, 'libcxxabi/include')]
    : []
  const c = [join(RUNTIME, 'include'), join(zig.lib, 'include'), headers, ...libcIncludeFolders(zig)]
  return [
    ...TARGET_FLAGS,
    ...(isCxx ? ['-fwasm-exceptions', ...LIBCXX_CONFIGURATION] : []),
    ...hideFolders([toolchainCachePath(), zig.lib, RUNTIME]),
    ...[...cxx, ...c].flatMap((folder) => ['-isystem', folder]),
  ]
}

/** Returns the folder with {@link LIBC_FILES}. They are obtained by having Zig link an empty program. */
export function buildLibc(zig: ZigInstallation, report: ToolchainOutput): Promise<string> {
  return ensureCachedFolder(`libc-${REVISION}`, async (folder) => {
    reportProgress(report, 'Building the C library. This happens only once, and takes up to a minute.')
    const zigCache = join(folder, 'zig-cache')
    await writeFile(join(folder, 'empty.c'), 'int main(void) {}\n')
    const target = ['-target', 'wasm32-wasi', '-mcpu=lime1+simd128+bulk_memory']
    const env = { ...process.env, ZIG_GLOBAL_CACHE_DIR: zigCache, ZIG_LOCAL_CACHE_DIR: zigCache }
    await runSetupCommand(zig.command, ['cc', ...target, '-O2', 'empty.c', '-o', 'empty.wasm'], folder, env)
    const built = LIBC_FILES.map((name) => `o/*/${name}`)
    for (const path of globSync(built, { cwd: zigCache }))
      await copyFile(join(zigCache, path), join(folder, basename(path)))
    await rm(zigCache, { recursive: true })
  })
}

/** Returns the folder with `libaskee.a`, and with `exceptions.cpp.o` for C++. */
export function buildRuntimeLibrary(zig: ZigInstallation): Promise<string> {
  const patches = readPatches('libc')
  const hash = createHash('sha256').update(JSON.stringify([MATH_WRAPPERS, ADDED_SOURCES, patches]))
  for (const path of filesIn(RUNTIME, '{*.{c,cpp,h},include/**/*.h}')) hash.update(readFileSync(path))
  return ensureCachedFolder(`runtime-${REVISION}-${hash.digest('hex').slice(0, 12)}`, async (folder) => {
    const [c, cxx] = [await resolveCompilerFlags(zig, false), await resolveCompilerFlags(zig, true)]
    const cFlags = [...c, '-O2', '-std=gnu23', '-D_GNU_SOURCE']
    const edited = await writeLibcSources(zig, patches, folder)
    await buildLibrary(zig, folder, 'askee', [...filesIn(RUNTIME, '*.c'), ...edited.keys()], (source) => {
      const flags = edited.get(source)
      return flags === undefined ? cFlags : [...TARGET_FLAGS, '-O2', ...flags]
    })
    await buildLibrary(zig, folder, 'askee++', filesIn(RUNTIME, '*.cpp'), () => [...cxx, '-O2'])
  })
}

/** Builds libc++ with C++ exceptions, which Zig's own build lacks, and returns the folder with `libc++.a`. */
export function buildLibcxx(zig: ZigInstallation, report: ToolchainOutput): Promise<string> {
  return ensureCachedFolder(`libc++-${REVISION}`, async (folder) => {
    reportProgress(report, 'Building the C++ library. This happens only once, and takes up to a few minutes.')
    const [c, cxx] = [await resolveCompilerFlags(zig, false), await resolveCompilerFlags(zig, true)]
    // libc++abi defines operator new, and the other two files are for builds without exceptions or 128-bit integers.
    const unused = ['new.cpp', 'cxa_noexception.cpp', 'int128_builtins.cpp']
    const sources = [
      ...filesIn(zig.lib, 'libcxx/src/{.,filesystem,ryu}/*.cpp'),
      ...filesIn(zig.lib, 'libcxxabi/src/*.cpp'),
      join(zig.lib, 'libunwind/src/Unwind-wasm.c'),
    ].filter((path) => !unused.includes(basename(path)))
    const common = [
      ...['-O2', '-DNDEBUG', '-D__WASM_EXCEPTIONS__'],
      ...['-D_LIBCPP_BUILDING_LIBRARY', '-D_LIBUNWIND_HIDE_SYMBOLS'],
      ...['libcxx/src', 'libcxx/libc', 'libunwind/include'].map((path) => `-I${join(zig.lib, path)}`),
    ]
    await buildLibrary(zig, folder, 'c++', sources, (source) => {
      if (source.endsWith('.c')) return [...c, ...common]
      const isAbi = source.startsWith(join(zig.lib, 'libcxxabi'))
      const role = isAbi ? '-D_LIBCXXABI_BUILDING_LIBRARY' : '-DLIBCXX_BUILDING_LIBCXXABI'
      return [...cxx, ...common, '-std=c++23', '-DLIBC_NAMESPACE=__llvm_libc', role]
    })
  })
}

export function filesIn(folder: string, pattern: string): string[] {
  return globSync(pattern, { cwd: folder })
    .sort()
    .map((path) => join(folder, path))
}
