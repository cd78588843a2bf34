/**
 * Prepares the sources of wasi-libc that Askee changes, to behave as glibc does or to run faster. They become part of Askee's
 * runtime library, which is linked first. apps/cli/test/programs/libc compares each behavior with a native build.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { libcIncludeFolders } from './headers.ts'
import { MATH_WRAPPERS } from './libc-math.ts'
import { applyPatches, type Patch } from './patches.ts'
import type { ZigInstallation } from './zig.ts'

const MUSL = 'musl/src'
const TOP = 'wasi/libc-top-half/musl/src'
const BOTTOM = 'wasi/libc-bottom-half/cloudlibc/src'
/** Sources of musl that work in a task as they are, but that wasi-libc leaves out. */
export const ADDED_SOURCES: readonly string[] = [
  ...['legacy/err', 'ipc/ftok', 'termios/cfgetospeed', 'termios/cfsetospeed', 'termios/cfmakeraw'],
  ...['dn_comp', 'dn_expand', 'dn_skipname', 'ether', 'herror', 'hstrerror', 'ns_parse', 'res_state'].map(
    (name) => `network/${name}`,
  ),
].map((name) => `${MUSL}/${name}.c`)

/** Writes the changed sources into `folder`. Returns the path of each, with the flags that find its headers. */
export async function writeLibcSources(
  zig: ZigInstallation,
  patches: readonly Patch[],
  folder: string,
): Promise<Map<string, string[]>> {
  const libc = join(zig.lib, 'libc')
  const wrapped = new Map<string, string>()
  for (const { file, prefix, suffix } of MATH_WRAPPERS)
    wrapped.set(file, prefix + (await readFile(join(libc, file), 'utf8')) + suffix)
  for (const file of ADDED_SOURCES)
    wrapped.set(
      file,
      `#define __progname __askee_program_name()\n${await readFile(join(libc, file), 'utf8')}`,
    )
  const sources = new Map<string, string[]>()
  for (const [name, text] of [...wrapped, ...(await applyPatches(patches, libc))]) {
    const path = join(folder, `libc-${basename(name)}`)
    await writeFile(path, text)
    const internal = [
      ...(name.includes('bottom-half')
        ? ['wasi/libc-bottom-half/headers/private', `${BOTTOM}/include`, BOTTOM]
        : []),
      ...['include', 'internal'].flatMap((part) => [`${TOP}/${part}`, `${MUSL}/${part}`]),
      ...[`${TOP}/../arch/wasm32`, 'musl/arch/generic', 'wasi/libc-top-half/headers/private', dirname(name)],
    ]
    const folders = [
      ...internal.map((one) => join(libc, one)),
      join(zig.lib, 'include'),
      ...libcIncludeFolders(zig),
    ]
    // The rest of libc is built without _REENTRANT, which changes the layout of FILE.
    sources.set(path, ['-U_REENTRANT', '-fno-strict-aliasing', ...folders.map((one) => `-I${one}`)])
  }
  return sources
}
