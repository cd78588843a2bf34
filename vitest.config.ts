import { defineConfig } from 'vitest/config'

/** Agents work here whoever sits at the machine. */
const env = { ASKEE_UNATTENDED: '1' }
/** Files at once: many wait for timers and processes, so that two leave one of two processors unused half of the time. */
const maxWorkers = 3
/** They measure tasks, which have the lowest priority: at most one other file may compute beside them. */
const TASKS = [
  'packages/{sandbox,wasi}/test/**/*.test.ts',
  'packages/compute/test/{disputes,processor-share,retracing,saved-tasks}.test.ts',
]
/** They put something else in a module's place (`vi.mock`), so they need modules of their own. */
const REPLACING = [
  'apps/agent/test/features/recovery/accept-restored.test.ts',
  'packages/simulator/test/mistakes.test.ts',
]
/** What it sets outlasts a file, also where files share modules. */
const setupFiles = 'test/seed.ts'
const exclude = ['**/*.heavy.test.ts', '**/node_modules/**']
/** Loading the same modules anew for each file took 40 % of the time, and Node runs them as they are. */
const sharing = { isolate: false, experimental: { viteModuleRunner: false } } as const
/** What is waited for comes late on a busy machine: a second, as Vitest has it, is too little there. */
const expect = { poll: { timeout: 60_000 } }

/** Everything that proves a requirement within minutes. Heavier proofs: vitest.heavy.config.ts. */
export default defineConfig({
  test: {
    globalSetup: 'test/memory-disk.ts',
    projects: [
      {
        test: {
          name: 'parts',
          include: ['packages/*/test/**/*.test.ts', 'apps/*/test/**/*.test.ts', 'test/meta/**/*.test.ts'],
          exclude: [...exclude, ...TASKS, ...REPLACING],
          env,
          expect,
          setupFiles,
          pool: 'forks',
          ...sharing,
          maxWorkers,
          testTimeout: 240_000,
          hookTimeout: 240_000,
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          name: 'tasks',
          include: TASKS,
          exclude,
          env,
          expect,
          setupFiles,
          pool: 'forks',
          ...sharing,
          maxWorkers: 2,
          testTimeout: 240_000,
          hookTimeout: 240_000,
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          name: 'replacing',
          include: REPLACING,
          env,
          expect,
          setupFiles,
          pool: 'forks',
          maxWorkers,
          testTimeout: 240_000,
          sequence: { groupOrder: 0 },
        },
      },
      {
        // Whole meshes of processes, none beside the tests of the parts.
        test: {
          name: 'whole',
          include: ['test/{e2e,chaos,native}/**/*.test.ts'],
          exclude,
          env,
          expect,
          setupFiles,
          pool: 'forks',
          ...sharing,
          maxWorkers,
          testTimeout: 600_000,
          hookTimeout: 240_000,
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
})
