/**
 * Bundles each program and its imports into a few files, which `apps/cli/bin/bundle.js` runs. This speeds up start-up: Node
 * needs half a millisecond to load each module, and an agent has 1,650 modules. Does nothing if no source has changed.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs'
import { open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundled, cache, freshBundle, stampOf } from '../apps/cli/bin/bundle.js'
import { renameWithRetry } from '../packages/core/src/adapters/rename.ts'

const ROOT = fileURLToPath(new URL('../', import.meta.url))
/** How many bundles to keep. An agent started from an older bundle may still load chunks from it. */
const MAX_BUNDLES = 8

if (freshBundle() === undefined) await bundle()

async function bundle(): Promise<void> {
  const { bundlePrograms, listProgramEntryFiles } = await import('./bundling.ts')
  const sources: Record<string, string> = {}
  // Record each stamp before the file is read, so that a concurrent edit marks the bundle as stale.
  const recordSource = (path: string): void => {
    sources[path] = stampOf(path)
  }
  for (const path of ['node_modules/.package-lock.json', ...bundlerScripts(), ...manifests()])
    recordSource(path)
  const programs = Object.fromEntries(
    listProgramEntryFiles().map((path) => [bundled(path).replace(/\.mjs$/, ''), path]),
  )
  const output = await bundlePrograms(programs, recordSource)
  const hash = createHash('sha256')
  for (const file of output) hash.update(file.type === 'chunk' ? file.code : file.source)
  const folder = `bundle-${hash.digest('hex').slice(0, 16)}`
  mkdirSync(join(cache, folder), { recursive: true, mode: 0o755 })
  const outputs: Record<string, number> = {}
  // Write concurrently: the disk syncs many files as fast as one.
  await Promise.all(
    output.map(async (file) => {
      const content = file.type === 'chunk' ? file.code : file.source
      outputs[file.fileName] = Buffer.byteLength(content)
      await write(join(cache, folder, file.fileName), content)
    }),
  )
  await write(join(cache, 'bundle.json'), JSON.stringify({ root: ROOT, folder, sources, outputs }))
  removeOld()
}

function bundlerScripts(): string[] {
  return ['scripts/bundle.ts', 'scripts/bundling.ts', 'apps/cli/bin/bundle.js']
}

/** The workspaces' package.json files, which determine how imports resolve. */
function manifests(): string[] {
  return ['packages', 'apps']
    .flatMap((folder) => readdirSync(join(ROOT, folder)).map((name) => `${folder}/${name}/package.json`))
    .filter((path) => existsSync(join(ROOT, path)))
}

/** Writes a file atomically and durably, because other processes may be starting from it. */
async function write(path: string, content: string | Uint8Array): Promise<void> {
  const temporary = `${path}.${process.pid}.tmp`
  await rm(temporary, { force: true })
  const file = await open(temporary, 'wx', 0o644)
  try {
    await file.writeFile(content)
    await file.sync()
  } finally {
    await file.close()
  }
  await renameWithRetry(temporary, path)
}

function removeOld(): void {
  readdirSync(cache)
    .filter((name) => name.startsWith('bundle-'))
    .map((name) => ({ path: join(cache, name), at: statSync(join(cache, name)).mtimeMs }))
    .sort((a, b) => b.at - a.at)
    .slice(MAX_BUNDLES)
    .forEach(({ path }) => {
      rmSync(path, { recursive: true, force: true })
    })
}
