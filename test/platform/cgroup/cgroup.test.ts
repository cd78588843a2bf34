import { describe, expect, it } from 'vitest'
import { type InstallPolicy, UnsupportedHostError } from './machine.ts'
import { measureCgroups } from './measure.ts'
import { formatCgroupResults } from './table.ts'

/** Only CI may install system packages as a side effect of running all tests. */
const INSTALL_POLICY: InstallPolicy = process.env.CI === 'true' ? 'install' : 'never install'

describe('a kernel with cgroup controllers', () => {
  it('SBX-1 enforces CPU, memory, process and disk limits, and freezes and kills tasks', async ({ skip }) => {
    try {
      const run = await measureCgroups(INSTALL_POLICY, () => undefined)
      expect(run.isComplete, formatCgroupResults(run)).toBe(true)
      expect(run.results.filter(({ holds }) => !holds)).toEqual([])
      for (const what of run.notRun) console.warn(`not run here: ${what}`)
      expect(run.results.length).toBeGreaterThan(10)
    } catch (error) {
      if (!(error instanceof UnsupportedHostError)) throw error
      console.warn(`not run here: ${error.message}`)
      skip(error.message)
    }
  }, 2_400_000)
})
