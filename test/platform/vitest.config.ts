import { defineConfig } from 'vitest/config'
import { endToEnd } from '../../vitest.config.ts'

/** For the platforms that have no `main.ts`. */
export default defineConfig({
  test: { ...endToEnd, include: ['**/*.test.ts'], globalSetup: 'test/runner/shared-builds.ts' },
})
