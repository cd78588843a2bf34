/**
 * The test files that have passed, so that `npm test` need not repeat them. They are stored under turbo's hash of their
 * workspace's inputs. Turbo does not run them, because one vitest process is faster than one for each workspace.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'

/** By the workspace's folder: the hash of its inputs, and the number of tests in each file that has passed with them. */
export type Results = Record<string, { readonly hash: string; readonly files: Record<string, number> }>

export function readResults(file: string = process.env.ASKEE_TEST_RESULTS ?? ''): Results {
  try {
    return JSON.parse(readFileSync(file, 'utf8'))
  } catch {
    return {}
  }
}

/** The number of tests in each file that this run leaves out. */
export function countCachedTests(): Record<string, number> {
  return Object.assign({}, ...Object.values(readResults()).map(({ files }) => files))
}

/** Removes the results of each workspace whose hash has changed. */
export function pruneResults(file: string, hashes: Readonly<Record<string, string>>): void {
  const stored = readResults(file)
  const results: Results = {}
  for (const [folder, hash] of Object.entries(hashes))
    results[folder] = stored[folder]?.hash === hash ? stored[folder] : { hash, files: {} }
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, JSON.stringify(results))
}
