import { afterAll, describe, it } from 'vitest'
import { createNativeExecutor, locateNativeBinaries } from '../src/index.ts'
import { registerExecutorTests } from '../src/testing/index.ts'
import { testComponents } from './quiet-logger.ts'
import { raiseSandboxPriority } from './support/sandbox-priority.ts'

const binaries = locateNativeBinaries()
if ('missing' in binaries) {
  describe('executor acceptance: native', () => {
    it.skip(`SBX-1 is skipped because the native binaries are missing: ${binaries.missing}`, () => undefined)
  })
} else {
  afterAll(raiseSandboxPriority())
  registerExecutorTests('native', () => createNativeExecutor(testComponents, { binaries }))
}
