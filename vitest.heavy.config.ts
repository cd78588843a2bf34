import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** They measure, keep to short times, or take every processor there is: nothing runs beside them. */
const ALONE = [
  'packages/sandbox/test/differential.heavy.test.ts',
  'test/chaos/kill.heavy.test.ts',
  'test/desktop/desktop.heavy.test.ts',
  'test/e2e/interference.heavy.test.ts',
  'test/e2e/standby.heavy.test.ts',
]

/** They test optional programs of others and take minutes, which CI does not have. `npm run test:heavy` runs them. */
const NOT_IN_CI = ['test/e2e/proofs.heavy.test.ts', 'test/e2e/snakemake.heavy.test.ts']

/**
 * Of those that run side by side the ones that take longest, in the order in which they begin: always one that waits, as closed laptops
 * do, beside two that compute. All others follow.
 */
const FIRST = [
  'test/internet/internet',
  'test/e2e/faults',
  'test/specs/specs',
  'test/e2e/proofs',
  'test/e2e/sleep',
  'test/escape/escape',
  'test/cgroup/cgroup',
  'test/e2e/update',
  'test/internet/own-traffic',
  'test/e2e/installed',
  'test/e2e/killed-writers',
  'packages/store/test/hostile-disk',
  'test/e2e/run-languages',
]

/** Whatever a machine remembers of earlier runs: in CI there are none. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const place = ({ moduleId }: TestSpecification): number => {
      const at = FIRST.findIndex((name) => moduleId.endsWith(`/${name}.heavy.test.ts`))
      return at < 0 ? FIRST.length : at
    }
    return files.toSorted((a, b) => place(a) - place(b))
  }
}

const common = {
  // Agents work here whoever sits at the machine.
  env: { ASKEE_UNATTENDED: '1' },
  pool: 'forks',
  // What is waited for comes late on a busy machine.
  expect: { poll: { timeout: 60_000 } },
  testTimeout: 1_200_000,
  hookTimeout: 120_000,
} as const

/** Proofs that take minutes: full-size answers, long differential runs. */
export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    projects: [
      {
        test: {
          ...common,
          name: 'side by side',
          include: ['{packages,apps}/*/test/**/*.heavy.test.ts', 'test/**/*.heavy.test.ts'],
          exclude: [...ALONE, ...(process.env.CI === 'true' ? NOT_IN_CI : []), '**/node_modules/**'],
          maxWorkers: 3,
          sequence: { groupOrder: 0 },
        },
      },
      {
        test: {
          ...common,
          name: 'alone',
          include: ALONE,
          fileParallelism: false,
          sequence: { groupOrder: 1 },
        },
      },
    ],
  },
})
