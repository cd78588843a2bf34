import { globSync, readFileSync } from 'node:fs'
import { defineConfig } from 'vitest/config'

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
/**
 * Test files that take more than ten seconds each, and whose mechanism another test covers in CI. Plain `npm test` and CI skip
 * them; `npm test -- --heavy` and `npx vitest` run them.
 */
const SLOW = [
  'apps/agent/test/features/recovery/{leader-lease,service}.test.ts',
  'apps/agent/test/features/trust/trust.test.ts',
  'apps/cli/test/{agent-stop,io-errors}.test.ts',
  'packages/network/test/{peers,relay-capacity}.test.ts',
  'packages/sandbox/test/{portable,warm-runners}.test.ts',
  'packages/simulator/test/{light-model,week}.test.ts',
  'packages/trust/test/resistance.test.ts',
  'packages/wasm/test/resumable.test.ts',
  'test/e2e/{disk,large,monitor,queue,trust,window,window-jobs,window-login,window-rules}.test.ts',
]
const exclude = [
  '**/*.heavy.test.ts',
  '**/node_modules/**',
  ...(process.env.ASKEE_SLOW_TESTS === 'skip' ? SLOW : []),
]

const common = {
  exclude,
  // Agents ignore the user's activity.
  env: { ASKEE_UNATTENDED: '1' },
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
