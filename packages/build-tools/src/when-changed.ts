/** Rebuilds a build directory only when one of its sources has changed. */
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const CACHE = join(ROOT, 'node_modules/.cache/askee')
/** A file that changes with the installed dependencies, so that a new compiler or bundler also triggers a rebuild. */
const DEPENDENCIES = join(ROOT, 'node_modules/.package-lock.json')

/**
 * Calls `make` unless `folder` is up to date.
 * @param folder a package's `build/` directory
 * @param make builds the contents of `folder`. It returns the paths to check for changes: every file that it read, and every
 * directory in which a new file should trigger a rebuild.
 */
export async function buildIfChanged(folder: string, make: () => Promise<readonly string[]>): Promise<void> {
  const record = join(CACHE, `${basename(dirname(folder))}.json`)
  if (existsSync(folder) && isCurrent(record)) return
  const start = Date.now()
  const sources = [...(await make()), DEPENDENCIES].filter((path) => existsSync(path))
  // A source that changed during the build may have been read before the change, so do not record the build as
  // current.
  if (sources.some((path) => statSync(path).mtimeMs >= start)) return
  const paths = sources.map((path) => relative(ROOT, path))
  // Other users of the checkout must be able to read the bundle in this directory.
  mkdirSync(CACHE, { recursive: true, mode: 0o755 })
  writeFileSync(record, JSON.stringify(Object.fromEntries(paths.map((path) => [path, stampOf(path)]))))
}

/** Lists a directory and everything in it, recursively. */
export function listRecursively(folder: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  return [folder, ...names.map((name) => join(folder, name))]
}

function stampOf(path: string): string {
  const { size, mtimeMs } = statSync(join(ROOT, path))
  return `${size} ${mtimeMs}`
}

function isCurrent(record: string): boolean {
  try {
    const stamps: Record<string, string> = JSON.parse(readFileSync(record, 'utf8'))
    return Object.entries(stamps).every(([path, stamp]) => stampOf(path) === stamp)
  } catch {
    return false
  }
}
