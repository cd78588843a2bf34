import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'

const NODE_PACKAGES = manifestOf('apps/cli').optionalDependencies ?? {}

/**
 * Versions of the platform-specific dependencies, which npm selects at install time: Node, the keychain, WebRTC and
 * system calls.
 */
export const PLATFORM_DEPENDENCIES: Readonly<Record<string, string>> = {
  ...NODE_PACKAGES,
  ...manifestOf('packages/idle').optionalDependencies,
  ...manifestOf('node_modules/node-datachannel').optionalDependencies,
  '@napi-rs/keyring': manifestOf('packages/keys').dependencies?.['@napi-rs/keyring'] ?? '',
}

/**
 * Builds the package's lock file, which pins the platform-specific dependencies by digest, so that verifying the `askee` package
 * also verifies these dependencies.
 */
export function createShrinkwrap(manifest: Readonly<Record<string, unknown>>): object {
  const lock = JSON.parse(readFileSync(new URL('../package-lock.json', import.meta.url), 'utf8'))
  const packages: Record<string, object> = { '': manifest }
  const visit = (name: string): void => {
    const path = `node_modules/${name}`
    if (path in packages || lock.packages[path] === undefined) return
    const { dev: _, ...entry } = lock.packages[path]
    packages[path] = entry
    for (const needed of Object.keys({ ...entry.dependencies, ...entry.optionalDependencies })) visit(needed)
  }
  for (const name of Object.keys(PLATFORM_DEPENDENCIES)) visit(name)
  return { name: manifest.name, version: manifest.version, lockfileVersion: 3, requires: true, packages }
}

/**
 * Returns the directories of the named packages and their transitive dependencies. A package that is not installed is assumed
 * to be optional and is skipped.
 */
export function addTransitiveDependencies(names: readonly string[]): string[] {
  const folders = new Set<string>()
  const visit = (name: string, from: string): void => {
    const folder = createRequire(from)
      .resolve.paths(name)
      ?.map((path) => join(path, name))
      .find((path) => existsSync(join(path, 'package.json')))
    if (folder === undefined || folders.has(folder)) return
    folders.add(folder)
    const manifest = join(folder, 'package.json')
    const { dependencies, optionalDependencies } = JSON.parse(readFileSync(manifest, 'utf8'))
    for (const needed of Object.keys({ ...dependencies, ...optionalDependencies })) visit(needed, manifest)
  }
  for (const name of names) visit(name, import.meta.url)
  return [...folders]
}

function manifestOf(workspace: string): Record<string, Record<string, string> | undefined> {
  return JSON.parse(readFileSync(new URL(`../${workspace}/package.json`, import.meta.url), 'utf8'))
}
