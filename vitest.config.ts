import { globSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { defineConfig } from 'vitest/config'
import { LongestFirst } from './test/runner/durations.ts'
import { listPassedFiles } from './test/runner/progress.ts'
import { countCachedTests } from './test/runner/results.ts'

/** What `npm test` runs. */
const UNIT = ['{apps,packages}/*/test/**/*.test.ts', 'test/meta/**/*.test.ts']
/** What `npm run test:e2e` runs. */
const E2E = ['test/e2e/**/*.test.ts']
/** What only `npm run test:soak` adds: end-to-end tests that CI has no time for. */
const SOAK = ['test/soak/**/*.test.ts']

// The other patterns decide only how a file runs, not whether it does.

/** Files that measure tasks. Tasks run at idle priority, so at most two of these files run at a time. */
const TASKS = [
  'packages/{sandbox,wasi}/test/**/*.test.ts',
  'packages/requester/test/cluster/{disputes,processor-share,saved-tasks}.test.ts',
  'packages/worker/test/retracing.test.ts',
]
/** Files that use `vi.mock`, and so cannot share loaded modules with other files. */
const MOCKING = globSync(UNIT, { cwd: import.meta.dirname })
  .filter((file) => readFileSync(`${import.meta.dirname}/${file}`, 'utf8').includes('vi.mock('))
  .map((file) => file.replaceAll('\\', '/'))
/** Files that need a process of their own. The keychain library keeps its first bus address until the process ends. */
const ISOLATED = [
  ...MOCKING,
  'packages/keys/test/{device-key,no-keychain}.test.ts',
  'packages/requester/test/cluster/module-thread.test.ts',
]
/**
 * Long end-to-end files that mostly wait, and so run six at a time, except at full size. Add a file only if its processes
 * use at most about half of one CPU, and if it passes on an overloaded machine.
 */
const WAITING = [
  'admission/standing',
  'app/tray',
  'consent/two-years',
  'jobs/{long-tasks,many-jobs,sleep,visible-transfers}',
  'keys/{hsm,keys}',
  'network/{direct,limited-relay-commands,slow-line}',
  'recovery/{lost-computer,personality,recovery}',
  'tab/consent',
].map((name) => `test/e2e/${name}.test.ts`)
/** Files that need an idle machine, or that would starve other tests. */
const alone = (patterns: string[]): string[] =>
  patterns.map((pattern) => pattern.replace('.test', '.alone.test'))

const isThorough = process.env.ASKEE_CASES === 'thorough'
/** At full size, the story runs three networks at a time. Beside other files, its seeds reach their time limit. */
const E2E_ALONE = [...alone(E2E), ...(isThorough ? ['test/e2e/design/story.test.ts'] : [])]
// Agents ignore the user's activity. A test that starts vitest itself must not inherit this run's progress or results.
const env = { ASKEE_UNATTENDED: '1', ASKEE_TEST_PROGRESS: '', ASKEE_TEST_RESULTS: '' }
const unit = {
  env,
  // The default of one second is too short on a busy machine.
  expect: { poll: { timeout: 60_000 } },
  setupFiles: 'test/runner/setup.ts',
  pool: 'forks',
  // Many files wait for timers and processes, so three keep two CPUs busy.
  maxWorkers: 3,
  testTimeout: 240_000,
  hookTimeout: 240_000,
} as const
/** Node runs the modules itself, in half the CPU time that Vite's loader needs. */
const withoutVite = { experimental: { viteModuleRunner: false } } as const
/** Loading the modules again for each file took 40 % of the time. */
const shared = { ...unit, ...withoutVite, isolate: false } as const
/** The options of the end-to-end and platform tests. */
export const endToEnd = {
  ...unit,
  ...withoutVite,
  // At full size they use the real disk, which is larger, and slow as it is for users. Otherwise see memory-disk.ts.
  env: isThorough ? { ...env, TMPDIR: tmpdir() } : env,
  setupFiles: ['test/runner/resolver.ts', unit.setupFiles] as string[],
  testTimeout: 1_200_000,
  hookTimeout: 600_000,
} as const

/** Projects with the same `groupOrder` run together, and after those with a lower one. */
function project(
  name: string,
  groupOrder: number,
  options: object,
  include: string[],
  others: string[] = [],
) {
  const exclude = [...others, ...listPassedFiles(), ...Object.keys(countCachedTests()), '**/node_modules/**']
  return { test: { ...options, name, include, exclude, sequence: { groupOrder } } }
}

export default defineConfig({
  test: {
    globalSetup: ['test/runner/shared-builds.ts', 'test/runner/memory-disk.ts'],
    sequence: { sequencer: LongestFirst },
    projects: [
      project('unit', 0, shared, UNIT, [...TASKS, ...ISOLATED]),
      project('unit-isolated', 0, unit, ISOLATED),
      project('unit-tasks', 1, { ...shared, maxWorkers: 2 }, TASKS, ISOLATED),
      project('e2e', 2, endToEnd, E2E, [...WAITING, ...E2E_ALONE]),
      project('e2e-waiting', 3, { ...endToEnd, maxWorkers: isThorough ? 3 : 6 }, WAITING),
      project('e2e-alone', 4, { ...endToEnd, maxWorkers: 1 }, E2E_ALONE),
      project('soak', 5, endToEnd, SOAK, alone(SOAK)),
      project('soak-alone', 6, { ...endToEnd, maxWorkers: 1 }, alone(SOAK)),
    ],
  },
})
