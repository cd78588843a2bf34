import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

export const PACKAGE_FOLDER: string = fileURLToPath(new URL('..', import.meta.url))
/** Folder of the compiled adapters, checked in so that a build with unchanged sources needs no compiler. */
export const COMPILED_FOLDER: string = join(PACKAGE_FOLDER, 'compiled')
/** The builds of the adapter by file name, and whether each supports shared files. */
const BUILDS = { 'adapter.wasm': 0, 'adapter-shared.wasm': 1 }
export const ADAPTER_FILES: readonly string[] = Object.keys(BUILDS)
/** File with the digest of the sources from which the adapter was compiled. */
export const SOURCE_DIGEST_PATH: string = join(PACKAGE_FOLDER, 'compiled/sources.sha256')

const SOURCES = join(PACKAGE_FOLDER, 'assembly')
const OPTIONS = [
  ...['--optimizeLevel', '3'],
  ...['--shrinkLevel', '1'],
  ...['--runtime', 'stub'],
  ...['--use', 'abort='],
  '--noExportMemory',
]

/**
 * Compiles the adapters into a folder.
 * @throws Error with the compiler's message
 */
export async function compileAdapters(folder: string): Promise<void> {
  // Imported lazily, because loading it takes a second.
  const { main } = await import('assemblyscript/asc')
  for (const [name, shared] of Object.entries(BUILDS)) {
    const files = ['assembly/observed.ts', '--outFile', relative(PACKAGE_FOLDER, join(folder, name))]
    const { error, stderr } = await main([
      ...files,
      ...OPTIONS,
      '--use',
      `SHARED=${shared}`,
      '--baseDir',
      PACKAGE_FOLDER,
    ])
    if (error) throw new Error(`the adapter does not compile:\n${stderr.toString()}`, { cause: error })
  }
}

/** Returns a digest of everything that affects the compiled adapter. */
export function sourceDigest(): string {
  const { devDependencies } = JSON.parse(readFileSync(join(PACKAGE_FOLDER, 'package.json'), 'utf8'))
  const hash = createHash('sha256').update(JSON.stringify([devDependencies.assemblyscript, OPTIONS]))
  for (const name of readdirSync(SOURCES).sort()) {
    // Normalize line endings, which Git may have converted.
    const text = readFileSync(join(SOURCES, name), 'utf8').replaceAll('\r\n', '\n')
    hash.update(JSON.stringify([name, text]))
  }
  return hash.digest('hex')
}
