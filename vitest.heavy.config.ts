import { defineConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** The heavy tests that CI runs. `npm run test:long` runs all others. */
const IN_CI = [
  'apps/cli/test/fortran.heavy.test.ts',
  'packages/sandbox/test/{acceptance,cross-engine}.heavy.test.ts',
  'test/desktop/tray.heavy.test.ts',
  'test/e2e/{protocol-vectors,recovery,released,released-upgrade,restart,revoke,simulate-design,tab}.heavy.test.ts',
  'test/fuzz/seeds.heavy.test.ts',
  'test/specs/{machines,traces}.heavy.test.ts',
]

/** Test files that measure time or use every CPU, and so must run alone. */
const ALONE = [
  'packages/sandbox/test/differential.heavy.test.ts',
  'test/chaos/kill.heavy.test.ts',
  'test/crowd/whole-agents.heavy.test.ts',
  'test/desktop/{desktop,self-test}.heavy.test.ts',
  'test/e2e/{interference,offered-share,proofs,standby}.heavy.test.ts',
  'test/native/acceptance.heavy.test.ts',
  'test/specs/specs.heavy.test.ts',
]

/**
 * The longest of the test files that run in parallel, in the order in which they start. The order lets a file that mostly waits
 * run beside two that need the CPU.
 */
const FIRST = [
  'test/e2e/design',
  'test/python/python',
  'test/fuzz/seeds',
  'apps/cli/test/fortran',
  'test/bench/smoke',
  'test/e2e/faults',
  'test/e2e/jobs',
  'apps/cli/test/compiler',
  'test/e2e/many-jobs',
  'test/cluster/containers',
  'test/e2e/workflows',
  'test/e2e/installed',
  'test/fuzz/known-faults',
  'test/e2e/update',
  'packages/store/test/hostile-disk',
  'test/e2e/run-languages',
  'test/e2e/library-download',
  'test/e2e/killed-writers',
  'test/internet/server',
  'test/escape/escape',
  'test/e2e/night',
  'test/e2e/interrupted',
  'test/cluster/schedulers',
  'test/internet/internet',
  'test/e2e/sleep',
  'test/e2e/two-years',
  'test/cgroup/cgroup',
]

/** Starts the files in `FIRST` before all others. Vitest's own order relies on cached durations, which CI does not have. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => {
      const at = FIRST.findIndex((name) => moduleId.endsWith(`/${name}.heavy.test.ts`))
      return at < 0 ? FIRST.length : at
    }
    return files.toSorted((a, b) => rank(a) - rank(b))
  }
}

const common = {
  // Agents ignore the user's activity.
  env: { ASKEE_UNATTENDED: '1' },
  pool: 'forks',
  // The default of one second is too short on a busy machine.
  expect: { poll: { timeout: 60_000 } },
  testTimeout: 1_200_000,
  hookTimeout: 120_000,
} as const

function project(name: string, mode: 'parallel' | 'alone', include: string[], others: string[] = []) {
  const [groupOrder, maxWorkers] = mode === 'parallel' ? [0, 3] : [1, 1]
  const exclude = [...others, '**/node_modules/**']
  return { test: { ...common, name, include, exclude, maxWorkers, sequence: { groupOrder } } }
}

const HEAVY = ['{packages,apps}/*/test/**/*.heavy.test.ts', 'test/**/*.heavy.test.ts']

/** Tests that take minutes, such as full-size workloads and long comparisons between engines. */
export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    projects: [
      project('heavy', 'parallel', IN_CI),
      project('long', 'parallel', HEAVY, [...IN_CI, ...ALONE]),
      project('long-alone', 'alone', ALONE),
    ],
  },
})
