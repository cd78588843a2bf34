import { describe, expect, it } from 'vitest'
import { runCargoTest, wardenTestSkipReason } from './cargo.ts'

const missing = wardenTestSkipReason()
if (missing !== null) console.warn(`warden and runner over their protocol: not run here: ${missing}`)

/** Generous timeout, because tasks run at the lowest priority. */
const TIMEOUT_MS = 1_800_000

describe.skipIf(missing !== null)('the built warden and runner', () => {
  it(
    'SBX-5 follow PROTOCOL.md for limits, traps, checkpoints, freezing and termination',
    async () => {
      const { status, passed, text } = await runCargoTest(['askee-native-tests'], '--test-threads', '1')
      expect(status, text).toBe(0)
      expect(passed).toBeGreaterThan(20)
    },
    TIMEOUT_MS,
  )
})
