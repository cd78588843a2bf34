/**
 * Writes the WASI adapters to `build/`. They are copied from `compiled/` if the sources are unchanged, and compiled otherwise.
 * With `--keep`, the script always compiles them and also updates `compiled/`.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildIfChanged, listRecursively } from '@askee/build-tools'
import {
  ADAPTER_FILES,
  COMPILED_FOLDER,
  compileAdapters,
  PACKAGE_FOLDER,
  SOURCE_DIGEST_PATH,
  sourceDigest,
} from './compile.ts'

const BUILD = join(PACKAGE_FOLDER, 'build')

if (process.argv.includes('--keep')) await keepAdapter()
else await buildIfChanged(BUILD, makeAdapter)

async function makeAdapter(): Promise<readonly string[]> {
  mkdirSync(BUILD, { recursive: true })
  if (readFileSync(SOURCE_DIGEST_PATH, 'utf8').trim() === sourceDigest())
    for (const name of ADAPTER_FILES) cpSync(join(COMPILED_FOLDER, name), join(BUILD, name))
  else await compileAdapters(BUILD)
  return ['assembly', 'compiled', 'scripts'].flatMap((folder) =>
    listRecursively(join(PACKAGE_FOLDER, folder)),
  )
}

async function keepAdapter(): Promise<void> {
  await compileAdapters(COMPILED_FOLDER)
  writeFileSync(SOURCE_DIGEST_PATH, `${sourceDigest()}\n`)
}
