import { afterAll, describe, it } from 'vitest'
import { createPortableExecutor, createSandboxedV8Executor } from '../src/index.ts'
import { registerExecutorTests } from '../src/testing/index.ts'
import { testComponents } from './quiet-logger.ts'
import { locateWardenForV8 } from './support/locate-v8.ts'
import { raiseSandboxPriority } from './support/sandbox-priority.ts'

// The V8 runner and the warden each pass the same suite in portable.test.ts and native.test.ts.
const found = locateWardenForV8()
if ('missing' in found) {
  describe('executor acceptance: v8', () => {
    it.skip(`SBX-1 is skipped because V8 cannot be sandboxed: ${found.missing}`, () => undefined)
  })
} else {
  const { warden } = found
  afterAll(raiseSandboxPriority())
  registerExecutorTests('v8', () => createSandboxedV8Executor(testComponents, { warden }))
}

registerExecutorTests(
  'portable without tools of Linux',
  () => createPortableExecutor(testComponents, { niceness: 0, wrapper: 'none' }),
  'process',
)
