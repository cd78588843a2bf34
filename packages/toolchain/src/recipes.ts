/** The libraries that are built on first use. */
import { copyFile, readFile, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { filesIn, resolveCompilerFlags } from './libraries.ts'
import type { LibraryRecipe } from './recipe.ts'
import { buildLibrary } from './zig.ts'

const ZLIB: LibraryRecipe = {
  name: 'zlib',
  version: '1.3.1',
  license: 'Zlib',
  duration: 'a few seconds',
  // zlib's authors publish to no registry. This package's folder `deps/zlib` is identical to their release.
  source: {
    npm: { name: 'zlib-sync', version: '0.1.10' },
    sha256: 'bd2180fc18426cf464ecab1321bb31a1af81c36b927a28cdb26c3a56f302f2b6',
    select: ['--strip-components=3', 'package/deps/zlib'],
  },
  headers: /^z(?:lib|conf)\.h$/,
  libraries: { z: [] },
  // Without a shell, so that it builds on Windows.
  async build({ zig, source, prefix }) {
    const flags = [...(await resolveCompilerFlags(zig, false)), '-O2', '-DHAVE_UNISTD_H']
    await buildLibrary(zig, source, 'z', filesIn(source, '*.c'), () => flags)
    await rename(join(source, 'libz.a'), join(prefix, 'lib/libz.a'))
    await copyFile(join(source, 'zlib.h'), join(prefix, 'include/zlib.h'))
    // As zlib's configure script does, so that programs and the library agree on the size of file offsets.
    const config = `#define Z_HAVE_UNISTD_H\n${await readFile(join(source, 'zconf.h'))}`
    await writeFile(join(prefix, 'include/zconf.h'), config)
  },
}

export const RECIPES: readonly LibraryRecipe[] = [ZLIB]
