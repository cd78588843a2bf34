/** Selects and orders test files by their recorded durations. CONTRIBUTING.md describes the tiers. */
import { readFileSync } from 'node:fs'
import { join, posix, relative } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** Seconds by test file. */
export type Durations = Record<string, number>

/** Test files that CI runs however long they take. Those without a recorded duration start in this order. */
export const REQUIRED_IN_CI: readonly string[] = [
  'test/fuzz/seeds.heavy.test.ts',
  'apps/cli/test/fortran.heavy.test.ts',
  'packages/sandbox/test/{acceptance,cross-engine}.heavy.test.ts',
  'test/desktop/tray.heavy.test.ts',
  'test/e2e/{protocol-vectors,recovery,released,released-upgrade,restart,revoke,simulate-design,tab}.heavy.test.ts',
  'test/specs/{machines,traces}.heavy.test.ts',
  'packages/freezer/test/freezer.test.ts',
  'packages/network/test/{gossip,relay-failover}.test.ts',
  'packages/sandbox/test/native.test.ts',
]
/** The native escape tests, which are in every tier. */
const ESCAPE_TESTS = 'test/chaos/escape.test.ts'
/** The longest recorded duration of a file in each tier. */
const MAX_SECONDS: Readonly<Record<string, number>> = { instant: 1, quick: 10, ci: 10, all: Infinity }

export const ROOT: string = join(import.meta.dirname, '../..')
export const DURATIONS_FILE: string = join(import.meta.dirname, 'durations.json')

export function readDurations(): Durations {
  return JSON.parse(readFileSync(DURATIONS_FILE, 'utf8'))
}

/** Lists the files that are too slow for a tier. A file without a recorded duration is never among them. */
export function listSlowFiles(tier: string, durations: Durations = readDurations()): string[] {
  const limit = MAX_SECONDS[tier]
  if (limit === undefined)
    throw new Error(`expected one of the test tiers ${Object.keys(MAX_SECONDS).join(', ')}, received ${tier}`)
  return Object.entries(durations)
    .filter(([file, seconds]) => seconds > limit && file !== ESCAPE_TESTS)
    .map(([file]) => file)
    .filter((file) => tier !== 'ci' || indexInRequired(file) < 0)
}

/** A path relative to the checkout, with forward slashes on every system. */
export function toProjectPath(path: string): string {
  return relative(ROOT, path).replaceAll('\\', '/')
}

/** Starts unmeasured files first, and then the longest. Vitest's own order relies on a cache, which CI does not have. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const durations = readDurations()
    const weight = ({ moduleId }: TestSpecification): number => {
      const file = toProjectPath(moduleId)
      return durations[file] ?? 2 ** 31 - indexInRequired(file)
    }
    return files.toSorted((a, b) => weight(b) - weight(a))
  }
}

function indexInRequired(file: string): number {
  return REQUIRED_IN_CI.findIndex((pattern) => posix.matchesGlob(file, pattern))
}
