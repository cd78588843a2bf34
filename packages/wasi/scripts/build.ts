/**
 * Builds `build/adapter.wasm`, by copying it from `compiled/` if the sources are unchanged, or else by compiling.
 * `--keep` always compiles and updates `compiled/`.
 */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { allBelow, makeWhenChanged } from '../../../scripts/when-changed.ts'
import { COMPILED, compileAdapter, DIGEST, PACKAGE, sourceDigest } from './compile.ts'

const BUILD = join(PACKAGE, 'build')

if (process.argv.includes('--keep')) await keepAdapter()
else await makeWhenChanged(BUILD, makeAdapter)

async function makeAdapter(): Promise<readonly string[]> {
  const output = join(BUILD, 'adapter.wasm')
  mkdirSync(BUILD, { recursive: true })
  if (readFileSync(DIGEST, 'utf8').trim() === sourceDigest()) cpSync(COMPILED, output)
  else await compileAdapter(output)
  return ['assembly', 'compiled', 'scripts'].flatMap((folder) => allBelow(join(PACKAGE, folder)))
}

async function keepAdapter(): Promise<void> {
  await compileAdapter(COMPILED)
  writeFileSync(DIGEST, `${sourceDigest()}\n`)
}
