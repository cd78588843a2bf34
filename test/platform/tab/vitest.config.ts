import { defineConfig } from 'vitest/config'

/** The tests of `npm run test:platform -- tab`. They need what main.ts sets up, so no other configuration includes them. */
export default defineConfig({
  test: {
    include: ['test/platform/tab/*.browsers.ts'],
    env: { ASKEE_UNATTENDED: '1' },
    maxWorkers: 1,
    reporters: 'verbose',
    disableConsoleIntercept: true,
    experimental: { viteModuleRunner: false },
    expect: { poll: { timeout: 180_000, interval: 500 } },
    testTimeout: 1_200_000,
    hookTimeout: 300_000,
  },
})
