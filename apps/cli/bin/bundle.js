// Runs a program of this checkout from its bundle, which halves the start-up time and saves a third of the memory.
// `scripts/bundle.ts` writes the bundles to node_modules/.cache. If a source file changed since, the sources run instead.
// An installed package has no sources, only the output of `scripts/package.ts`.
import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import module from 'node:module'
import { fileURLToPath, pathToFileURL } from 'node:url'

const packaged = fileURLToPath(new URL('../../../program', import.meta.url))
const checkout = fileURLToPath(new URL('../../../', import.meta.url))
export const cache = fileURLToPath(new URL('../../../node_modules/.cache/askee/', import.meta.url))

/**
 * Runs a program in this process, with Node's compile cache enabled.
 * @param {string} source path of its main file in the checkout
 */
export async function run(source) {
  const folder = existsSync(packaged) ? packaged : freshBundle()
  const compiled = folder === undefined ? cache : `${folder}/compiled`
  if (isTrustedFolder(compiled)) module.enableCompileCache(compiled)
  await import(pathToFileURL(locate(source, folder)).href)
}

/**
 * Returns the path of a module's bundle, or else of its source.
 * @param {string} source
 */
export function locate(source, folder = existsSync(packaged) ? packaged : freshBundle()) {
  return folder === undefined ? `${checkout}${source}` : `${folder}/${bundled(source)}`
}

/**
 * The file name of a program in the bundle.
 * @param {string} source
 */
export function bundled(source) {
  return `${source.replace(/\.ts$/, '').replaceAll('/', '-')}.mjs`
}

/**
 * Whether code at `path` is safe to run: it belongs to this user, root or the checkout's owner, and no other user can write
 * it.
 * @param {string} path
 */
function isTrusted(path) {
  if (process.platform === 'win32') return true
  const { uid, mode } = statSync(path)
  const owners = [0, process.geteuid(), statSync(fileURLToPath(import.meta.url)).uid]
  return owners.includes(uid) && (mode & 0o022) === 0
}

/**
 * Like `isTrusted`, for a folder that is created if it is missing.
 * @param {string} path
 */
function isTrustedFolder(path) {
  try {
    mkdirSync(path, { recursive: true, mode: 0o755 })
    return isTrusted(path)
  } catch {
    // The checkout is read-only for this user.
    return false
  }
}

/** The bundle's folder, if the bundle matches the current sources and is safe to run. */
export function freshBundle() {
  try {
    const { root, folder, sources, outputs } = JSON.parse(readFileSync(`${cache}bundle.json`, 'utf8'))
    if (!isTrusted(cache) || !isTrusted(`${cache}bundle.json`) || !isTrusted(`${cache}${folder}`))
      return undefined
    // The bundle contains absolute paths, so it is not valid in a copy of the checkout.
    if (root !== checkout) return undefined
    const isFresh = Object.entries(sources).every(([path, stamp]) => stampOf(path) === stamp)
    // A power cut can leave an empty file, which would be a valid program that does nothing.
    const isComplete = Object.entries(outputs).every(
      ([name, size]) =>
        isTrusted(`${cache}${folder}/${name}`) && statSync(`${cache}${folder}/${name}`).size === size,
    )
    return isFresh && isComplete ? `${cache}${folder}` : undefined
  } catch {
    return undefined
  }
}

/**
 * The size and modification time of a file, for detecting changes.
 * @param {string} path relative to the checkout
 */
export function stampOf(path) {
  const { size, mtimeMs } = statSync(`${checkout}${path}`)
  return `${size} ${mtimeMs}`
}
