/** The recorded duration of each test file. It only decides which files start first. */
import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { BaseSequencer, type TestModule, type TestSpecification } from 'vitest/node'

/** Seconds by test file. */
export type Durations = Record<string, number>

export const ROOT: string = join(import.meta.dirname, '../..')
export const DURATIONS_FILE: string = join(import.meta.dirname, 'durations.json')

export function readDurations(): Durations {
  return JSON.parse(readFileSync(DURATIONS_FILE, 'utf8'))
}

/** How long a file's tests took, rounded up to a tenth of a second. */
export function secondsOf(module: TestModule): number {
  return Math.ceil(module.diagnostic().duration / 100) / 10
}

/** A path relative to the checkout, with forward slashes on every system. */
export function toProjectPath(path: string): string {
  return relative(ROOT, path).replaceAll('\\', '/')
}

/** Starts unmeasured files first, and then the longest. Vitest's own order relies on a cache, which CI does not have. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const durations = readDurations()
    const weight = ({ moduleId }: TestSpecification): number => durations[toProjectPath(moduleId)] ?? 2 ** 31
    // A worker is reused only for consecutive files of one project. The isolated files start first, because a long one
    // would otherwise end the group alone.
    return files.toSorted((a, b) => b.project.name.localeCompare(a.project.name) || weight(b) - weight(a))
  }
}
