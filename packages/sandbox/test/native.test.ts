import { afterAll, describe, it } from 'vitest'
import { createNativeExecutor, locateNative } from '../src/index.ts'
import { executorAcceptance } from '../src/testing/index.ts'
import { testComponents } from './quiet-logger.ts'
import { raiseSandboxPriority } from './support/sandbox-priority.ts'

const binaries = locateNative()
if ('missing' in binaries) {
  describe('executor acceptance: native', () => {
    it.skip(`SBX-1 is skipped because the native binaries are missing: ${binaries.missing}`, () => undefined)
  })
} else {
  afterAll(raiseSandboxPriority())
  executorAcceptance('native', () => createNativeExecutor(testComponents, { binaries }))
}
