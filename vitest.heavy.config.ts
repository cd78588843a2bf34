import { defineConfig } from 'vitest/config'
import { listPassedFiles } from './test/tiers/progress.ts'
import { LongestFirst, REQUIRED_IN_CI } from './test/tiers/tiers.ts'

/** Test files that measure time or use every CPU, and so must run alone. */
const ALONE = [
  'packages/sandbox/test/differential.heavy.test.ts',
  'test/chaos/kill.heavy.test.ts',
  'test/crowd/whole-agents.heavy.test.ts',
  'test/desktop/{desktop,self-test}.heavy.test.ts',
  'test/{desktop,e2e}/practice.heavy.test.ts',
  'test/e2e/{interference,offered-share,proofs,standby}.heavy.test.ts',
  'test/native/acceptance.heavy.test.ts',
  'test/specs/specs.heavy.test.ts',
]

const common = {
  // Agents ignore the user's activity. A test that starts vitest itself must not inherit this run's progress.
  env: { ASKEE_UNATTENDED: '1', ASKEE_TEST_PROGRESS: '' },
  pool: 'forks',
  // The default of one second is too short on a busy machine.
  expect: { poll: { timeout: 60_000 } },
  testTimeout: 1_200_000,
  hookTimeout: 120_000,
} as const

function project(name: string, mode: 'parallel' | 'alone', include: string[], others: string[] = []) {
  const [groupOrder, maxWorkers] = mode === 'parallel' ? [0, 3] : [1, 1]
  const exclude = [...others, ...listPassedFiles(), '**/node_modules/**']
  return { test: { ...common, name, include, exclude, maxWorkers, sequence: { groupOrder } } }
}

const HEAVY = ['{packages,apps}/*/test/**/*.heavy.test.ts', 'test/**/*.heavy.test.ts']

/** Tests that take minutes, such as full-size workloads and long comparisons between engines. */
export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    projects: [
      project('heavy', 'parallel', [...REQUIRED_IN_CI]),
      project('long', 'parallel', HEAVY, [...REQUIRED_IN_CI, ...ALONE]),
      project('long-alone', 'alone', ALONE),
    ],
  },
})
