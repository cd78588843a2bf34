import { describe, expect, it } from 'vitest'
import { nativeAttemptNames, runNativeAttempts } from '../../escape/attempts/native.ts'
import { ESCAPE_ATTEMPTS } from '../../escape/suite.ts'
import { nativeTestSkipReason } from '../../escape/warden.ts'

const missing = nativeTestSkipReason()
if (missing !== null) console.warn(`escape suite: not run here: ${missing}`)

describe('the list of escape attempts', () => {
  it('SBX-4 contains each of the attempts 1 to 41 and 50 exactly once', () => {
    const numbers = ESCAPE_ATTEMPTS.map(({ number }) => number)
    expect(numbers).toEqual([...Array.from({ length: 41 }, (_, index) => index + 1), 50])
  })
})

describe.skipIf(missing !== null)('the sandbox under attack by native code', () => {
  it('SBX-4 stops every escape attempt by native code', async () => {
    const names = nativeAttemptNames()
    const lines = await runNativeAttempts(names)
    expect([...lines.values()].filter(({ escaped }) => escaped)).toEqual([])
    expect([...lines.keys()]).toEqual(names)
  })

  it('SBX-4 allows native code in V8’s sandbox only two extra rights: making memory executable and reading the cycle counter', async () => {
    const lines = await runNativeAttempts(nativeAttemptNames(), '--v8')
    const escaped = [...lines.values()].filter(({ escaped }) => escaped).map(({ attempt }) => attempt)
    expect(escaped).toEqual(['29-map-exec', '29-make-exec', '30-rdtsc'])
  })
})
