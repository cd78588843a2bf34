import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { attemptsTestedOnlyWithSeccomp, runEscapeSuite } from '../../escape/suite.ts'
import { formatAttemptTable } from '../../escape/table.ts'
import { nativeTestSkipReason } from '../../escape/warden.ts'

/** The suite takes a few minutes on an idle machine, and a quarter of an hour at a load average of 25. */
const TIMEOUT_MS = 2_400_000
/** How often attempts are repeated. */
const THOROUGH = chooseCaseCount('default', 'full')
const missing = nativeTestSkipReason()
if (missing !== null) console.warn(`escape suite: not run here: ${missing}`)

describe.skipIf(missing !== null)('the escape suite', () => {
  it(
    'SBX-4 stops every escape attempt with and without seccomp, while each control run succeeds',
    async () => {
      const rows = await runEscapeSuite({ thorough: THOROUGH })
      expect(rows.map(({ number }) => number)).toEqual(Array.from({ length: 50 }, (_, index) => index + 1))
      const failed = rows.filter(({ verdict }) => verdict !== 'held' && verdict !== 'not run here')
      expect(failed, formatAttemptTable(failed)).toEqual([])
      // The agent or the warden stops these itself, and neither has a seccomp filter.
      expect(attemptsTestedOnlyWithSeccomp(rows)).toEqual([15, 18, 41, 50])
    },
    TIMEOUT_MS,
  )
})
