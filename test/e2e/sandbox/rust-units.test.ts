import { describe, expect, it } from 'vitest'
import { cargoTestSkipReason, runCargoTest } from './cargo.ts'

const missing = cargoTestSkipReason()
if (missing !== null) console.warn(`tests of the native workspace: not run here: ${missing}`)

/** Test timeout, which must cover the first Rust build on a busy machine. */
const TIMEOUT_MS = 900_000

describe.skipIf(missing !== null)('the native workspace', () => {
  it(
    'SBX-1 the unit tests of the warden and the seccomp filters pass',
    async () => {
      const { status, passed, text } = await runCargoTest(['askee-filter', 'askee-warden'])
      expect(status, text).toBe(0)
      expect(passed).toBeGreaterThan(40)
    },
    TIMEOUT_MS,
  )
})
