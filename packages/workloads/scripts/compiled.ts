import { createHash } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const PACKAGE = fileURLToPath(new URL('../', import.meta.url))
/**
 * Directory of the precompiled bundled modules. They are committed, so that a build with unchanged sources compiles
 * nothing.
 */
export const COMPILED_MODULES_FOLDER: string = join(PACKAGE, 'compiled')
/** File with the source digest of each precompiled module, by name. */
export const DIGESTS_FILE: string = join(COMPILED_MODULES_FOLDER, 'sources.json')

/** Serializes the inputs that all modules share: the kit, the libraries, and the compiler's version and options. */
export async function serializeSharedBuildInputs(): Promise<string> {
  const folders = ['assembly/kit', 'assembly/lib']
  const names = await Promise.all(
    folders.map(async (folder) =>
      (await readdir(join(PACKAGE, folder))).sort().map((name) => `${folder}/${name}`),
    ),
  )
  const paths = ['scripts/compile.ts', 'assembly/tsconfig.json', ...names.flat()]
  const texts = await Promise.all(paths.map(async (path) => [path, await readText(join(PACKAGE, path))]))
  const { devDependencies } = JSON.parse(await readText(join(PACKAGE, 'package.json')))
  return JSON.stringify([devDependencies.assemblyscript, texts])
}

/** Returns a digest of everything that determines a module's bytes. */
export async function sourceDigest(source: string, pages: number, shared: string): Promise<string> {
  const text = JSON.stringify([await readText(source), pages, shared])
  return createHash('sha256').update(text).digest('hex')
}

/** Reads a file with normalized line endings, which Git may have converted. */
async function readText(path: string): Promise<string> {
  return (await readFile(path, 'utf8')).replaceAll('\r\n', '\n')
}
