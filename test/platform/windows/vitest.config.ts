import { defineConfig } from 'vitest/config'

/** The tests under Wine, which `main.ts` starts. They share one Wine prefix. */
export default defineConfig({
  test: {
    include: ['test/platform/windows/*.test.ts'],
    fileParallelism: false,
    reporters: 'verbose',
    expect: { poll: { timeout: 240_000, interval: 500 } },
    testTimeout: 900_000,
    hookTimeout: 600_000,
  },
})
