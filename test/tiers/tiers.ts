/** Selects and orders test files by their recorded durations. CONTRIBUTING.md describes the tiers. */
import { readFileSync } from 'node:fs'
import { join, posix, relative } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** Seconds by test file. */
export type Durations = Record<string, number>

/** The heavy test files that CI runs. Those without a recorded duration start in this order. */
export const REQUIRED_IN_CI: readonly string[] = [
  'test/fuzz/seeds.heavy.test.ts',
  'test/internet/slow-line.heavy.test.ts',
  'apps/cli/test/fortran.heavy.test.ts',
  'packages/sandbox/test/{acceptance,cross-engine}.heavy.test.ts',
  'test/desktop/tray.heavy.test.ts',
  'test/e2e/{protocol-vectors,recovery,released,released-upgrade,restart,revoke,simulate-design,tab}.heavy.test.ts',
  'test/specs/{machines,traces}.heavy.test.ts',
]
/** Slow files whose mechanism another test covers in CI. CI runs all others, so that no measurement can remove a test from it. */
const OMITTED_FROM_CI: readonly string[] = [
  'apps/agent/test/features/recovery/{leader-lease,service}.test.ts',
  'apps/agent/test/features/trust/trust.test.ts',
  'apps/cli/test/{agent-stop,io-errors}.test.ts',
  'packages/network/test/{peers,relay-capacity}.test.ts',
  'packages/sandbox/test/{portable,warm-runners}.test.ts',
  'packages/simulator/test/{light-model,scenarios,week}.test.ts',
  'packages/trust/test/resistance.test.ts',
  'packages/wasm/test/resumable.test.ts',
  'test/e2e/{disk,large,monitor,queue,trust,window,window-jobs,window-login,window-rules}.test.ts',
]
/** The native escape tests, which are in every tier. */
const ESCAPE_TESTS = 'test/chaos/escape.test.ts'
/** The share of the recorded files in each tier, fastest first. Unlike a limit in seconds, it suits a recording from any machine. */
const SHARES: Readonly<Record<string, number>> = { instant: 0.5, quick: 0.95, ci: 1 }

export const ROOT: string = join(import.meta.dirname, '../..')
export const DURATIONS_FILE: string = join(import.meta.dirname, 'durations.json')

export function readDurations(): Durations {
  return JSON.parse(readFileSync(DURATIONS_FILE, 'utf8'))
}

/** Lists the files and patterns that are too slow for a tier. A new file runs until its duration is recorded. */
export function listSlowFiles(tier: string, durations: Durations = readDurations()): string[] {
  if (tier === 'all') return []
  const share = SHARES[tier]
  if (share === undefined)
    throw new Error(`expected the test tier ${Object.keys(SHARES).join(', ')} or all, received ${tier}`)
  const fastestFirst = Object.entries(durations)
    .sort(([, a], [, b]) => a - b)
    .map(([file]) => file)
    .filter((file) => file !== ESCAPE_TESTS && !file.endsWith('.heavy.test.ts'))
  return [...fastestFirst.slice(Math.ceil(share * fastestFirst.length)), ...OMITTED_FROM_CI]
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
