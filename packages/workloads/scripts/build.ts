/**
 * Builds `build/<name>.wasm` for every task in `assembly/`. A module is copied from `compiled/` if its sources are unchanged,
 * and compiled otherwise.
 * - `--keep`: compiles every task, and updates the committed copies of the bundled modules in `compiled/`.
 *
 * A compiler error in a bundled module fails the build. Compiler errors in a task that a user added do not affect other tasks:
 * they are written to `build/failed.txt`, which `npm run build` prints.
 */
import { copyFile, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildIfChanged, listRecursively } from '@askee/build-tools'
import { MODULES } from '../src/index.ts'
import {
  COMPILED_MODULES_FOLDER,
  DIGESTS_FILE,
  serializeSharedBuildInputs,
  sourceDigest,
} from './compiled.ts'

const PACKAGE = fileURLToPath(new URL('..', import.meta.url))
const SOURCES = join(PACKAGE, 'assembly')
const BUILD = join(PACKAGE, 'build')
const PAGE_BYTES = 65_536

const keep = process.argv.includes('--keep')
const sources = (await readdir(SOURCES)).filter((file) => file.endsWith('.ts')).sort()
const pages = new Map([...MODULES].map(([name, bytes]) => [name, bytes / PAGE_BYTES]))
const shared = await serializeSharedBuildInputs()
const kept: Record<string, string> = keep ? {} : JSON.parse(await readFile(DIGESTS_FILE, 'utf8'))
const failures: string[] = []
if (keep) await makeAll()
else await buildIfChanged(BUILD, makeAll)

async function makeAll(): Promise<readonly string[]> {
  await rm(BUILD, { recursive: true, force: true })
  await mkdir(BUILD)
  for (const source of sources) {
    const name = basename(source, '.ts')
    try {
      await make(name, join(SOURCES, source), join(BUILD, `${name}.wasm`))
    } catch (error) {
      if (pages.has(name)) throw error
      failures.push((error as Error).message)
    }
  }
  if (failures.length > 0) await writeFile(join(BUILD, 'failed.txt'), failures.join('\n'))
  if (keep) await writeFile(DIGESTS_FILE, `${JSON.stringify(kept, null, 2)}\n`)
  const folders = ['assembly', 'compiled', 'scripts', 'src'].map((folder) => join(PACKAGE, folder))
  return [join(PACKAGE, 'package.json'), ...folders.flatMap(listRecursively)]
}

async function make(name: string, source: string, output: string): Promise<void> {
  const maximum = pages.get(name)
  const digest = maximum === undefined ? null : await sourceDigest(source, maximum, shared)
  const copy = join(COMPILED_MODULES_FOLDER, `${name}.wasm`)
  if (digest !== null && kept[name] === digest) return copyFile(copy, output)
  // The compiler takes a second to load.
  const { compileTask } = await import('./compile.ts')
  await compileTask(source, output, maximum)
  if (!keep || digest === null) return
  await copyFile(output, copy)
  kept[name] = digest
}
