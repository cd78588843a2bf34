import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { errorText } from '@askee/core'
import { isRecord } from './warden-frames.ts'

/** The version that a native platform package must have. `npm version` sets it. */
export const NATIVE_VERSION = '0.7.0'
/** Name of the file that lists the binaries of a native platform package. installers/npm builds those packages. */
export const PLATFORM_PACKAGE_MANIFEST = 'askee-native.json'
const SHA256 = /^[0-9a-f]{64}$/

/** Returns the name of the optional npm package for this platform. */
export function platformPackageName(): string {
  return `@askee/native-${process.platform}-${process.arch}`
}

/**
 * Returns the `bin` directory of the optional package with this platform's native binaries. The package's version and file
 * digests are checked, so that a partial, mixed or corrupt installation is not run.
 * Tampering is left to the package manager to detect, because an attacker could also rewrite the digests.
 * @param from a file or URL from which the package is resolved, as by `require`
 * @returns the directory, null if the package is not installed, or the reason why the package is unusable
 */
export function findPlatformPackage(from: string | URL): string | { readonly missing: string } | null {
  const name = platformPackageName()
  const root = packageFolder(name, from)
  if (root === null) return null
  try {
    const flaw = flawOf(root)
    return flaw === null ? join(root, 'bin') : { missing: `the package ${name} ${flaw}; install it again` }
  } catch (error) {
    return { missing: `the package ${name} cannot be read; install it again: ${errorText(error)}` }
  }
}

function packageFolder(name: string, from: string | URL): string | null {
  try {
    return dirname(createRequire(from).resolve(`${name}/package.json`))
  } catch {
    return null
  }
}

function flawOf(root: string): string | null {
  const manifest: unknown = JSON.parse(readFileSync(join(root, PLATFORM_PACKAGE_MANIFEST), 'utf8'))
  if (!isRecord(manifest) || !isRecord(manifest.sha256))
    return `has no digests in ${PLATFORM_PACKAGE_MANIFEST}`
  if (manifest.version !== NATIVE_VERSION) {
    return `has version ${String(manifest.version)}, expected ${NATIVE_VERSION}`
  }
  const suffix = process.platform === 'win32' ? '.exe' : ''
  // The other files in the manifest are verified too.
  const needed = [`askee-warden${suffix}`, `askee-runner${suffix}`]
  for (const name of new Set([...needed, ...Object.keys(manifest.sha256)])) {
    const expected = manifest.sha256[name]
    if (typeof expected !== 'string' || !SHA256.test(expected)) return `has no digest of ${name}`
    const received = createHash('sha256')
      .update(readFileSync(join(root, 'bin', name)))
      .digest('hex')
    if (received !== expected) return `is damaged: ${name} has SHA-256 ${received}, expected ${expected}`
  }
  return null
}
