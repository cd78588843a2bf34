import { defineConfig } from 'vitest/config'
import type { TestSpecification } from 'vitest/node'
import { LongestFirst, ROOT } from '../runner/durations.ts'

class ShortestFirst extends LongestFirst {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return (await super.sort(files)).reverse()
  }
}

/** The tests that are near the guards. */
export default defineConfig({
  root: ROOT,
  test: {
    include: [
      'packages/consent/test/**/*.test.ts',
      'packages/requester/test/*.test.ts',
      'packages/requester/test/cluster/{admission,admitted-work,cancel,campaign,checkpoints,claims,provisional,sites}*.test.ts',
    ],
    globalSetup: 'test/runner/memory-disk.ts',
    setupFiles: ['test/runner/setup.ts', 'test/mutation/setup.ts'],
    sequence: { sequencer: ShortestFirst },
    experimental: { viteModuleRunner: false },
    isolate: false,
    maxWorkers: 1,
    expect: { poll: { timeout: 60_000 } },
    testTimeout: 240_000,
  },
})
