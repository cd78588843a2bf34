import { globSync, readFileSync } from 'node:fs'
import { defineConfig } from 'vitest/config'
import { listPassedFiles } from './test/tiers/progress.ts'
import { listSlowFiles } from './test/tiers/tiers.ts'

/** Test files that measure tasks. Tasks run at idle priority, so at most two of these files run at a time. */
const TASKS = [
  'packages/{sandbox,wasi}/test/**/*.test.ts',
  'packages/compute/test/{disputes,processor-share,saved-tasks}.test.ts',
  'packages/worker/test/retracing.test.ts',
]
/** Test files that use `vi.mock`, and so cannot share loaded modules with other test files. */
const MOCKING = globSync('{apps,packages}/*/test/**/*.test.ts', { cwd: import.meta.dirname })
  .filter((file) => readFileSync(`${import.meta.dirname}/${file}`, 'utf8').includes('vi.mock('))
  .map((file) => file.replaceAll('\\', '/'))
/** Test files that need a process of their own. The keychain library keeps its first bus address until the process ends. */
const ISOLATED = [...MOCKING, 'packages/keys/test/{device-key,no-keychain}.test.ts']
const tier = process.env.ASKEE_TEST_TIER ?? (process.env.ASKEE_SLOW_TESTS === 'skip' ? 'ci' : 'all')
const exclude = ['**/*.heavy.test.ts', '**/node_modules/**', ...listSlowFiles(tier), ...listPassedFiles()]

const common = {
  exclude,
  // Agents ignore the user's activity. A test that starts vitest itself must not inherit this run's progress.
  env: { ASKEE_UNATTENDED: '1', ASKEE_TEST_PROGRESS: '' },
  // The default of one second is too short on a busy machine.
  expect: { poll: { timeout: 60_000 } },
  setupFiles: 'test/seed.ts',
  pool: 'forks',
  // Many files wait for timers and processes, so three keep two CPUs busy.
  maxWorkers: 3,
  testTimeout: 240_000,
  hookTimeout: 240_000,
} as const
/**
 * Options under which test files share loaded modules, and Node runs the modules without Vite. Loading the modules again for each
 * file took 40 % of the test time.
 */
const shared = { ...common, isolate: false, experimental: { viteModuleRunner: false } } as const

/** Tests that take seconds. Longer ones are in vitest.heavy.config.ts. */
export default defineConfig({
  test: {
    globalSetup: 'test/memory-disk.ts',
    // A package may have no file in a tier.
    passWithNoTests: process.env.ASKEE_TEST_TIER !== undefined,
    projects: [
      {
        test: {
          ...shared,
          name: 'parts',
          include: ['packages/*/test/**/*.test.ts', 'apps/*/test/**/*.test.ts', 'test/meta/**/*.test.ts'],
          exclude: [...exclude, ...TASKS, ...ISOLATED],
          sequence: { groupOrder: 0 },
        },
      },
      { test: { ...common, name: 'isolated', include: ISOLATED, sequence: { groupOrder: 0 } } },
      { test: { ...shared, name: 'tasks', include: TASKS, maxWorkers: 2, sequence: { groupOrder: 1 } } },
      {
        // Whole meshes of processes run last, with no other tests beside them.
        test: {
          ...shared,
          name: 'whole',
          include: ['test/{e2e,chaos,native}/**/*.test.ts'],
          testTimeout: 600_000,
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
})
