/** Generates the C headers: those of wasi-libc, plus declarations of the functions that only ../runtime implements. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { ZigInstallation } from './zig.ts'

/**
 * Matches the `#ifdef` with which wasi-libc disables declarations from musl. Askee enables all of these declarations, even for
 * unimplemented functions, so that the linker can name such a function when a program uses it.
 */
const DISABLED = /^#ifdef __wasilibc_unmodified_upstream (?=\/\* WASI has no )/gm
const WITH_DISABLED_PARTS = ['sched', 'signal', 'stdio', 'stdlib', 'sys/stat', 'sys/time', 'time', 'unistd']
/** Matches the duplicate declarations of memcpy and others in sched.h, which C++ rejects as conflicting. */
const REDECLARATIONS = /^void \*memcpy\(.*\n(?:.+\n)+/m
const REDECLARATIONS_REPLACEMENT =
  '#include <__functions_malloc.h>\n#include <__functions_memcpy.h>\nint memcmp(const void *, const void *, size_t);\n'
/** Headers that are taken from musl instead of wasi-libc. */
const FROM_MUSL = ['sys/resource']

export function libcIncludeFolders({ lib }: ZigInstallation): [wasi: string, musl: string] {
  return [join(lib, 'libc/include/wasm-wasi-musl'), join(lib, 'libc/include/generic-musl')]
}

/** Writes the patched C headers into `folder`. */
export async function writeHeaders(zig: ZigInstallation, folder: string): Promise<void> {
  const [wasi, musl] = libcIncludeFolders(zig)
  for (const name of [...WITH_DISABLED_PARTS, ...FROM_MUSL]) {
    const text = await readFile(join(FROM_MUSL.includes(name) ? musl : wasi, `${name}.h`), 'utf8')
    const path = join(folder, `${name}.h`)
    await mkdir(dirname(path), { recursive: true })
    await writeFile(
      path,
      text.replace(DISABLED, '#if 1 ').replace(REDECLARATIONS, REDECLARATIONS_REPLACEMENT),
    )
  }
}
