import { spawn } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { waitForCommandExit } from '../e2e/askee.ts'
import { releasedVersionSkipReason } from '../e2e/released.ts'

/** The known faults that the first few hundred seeds find. docs/reference/measurements.md has the state of the others. */
const FOUND_EARLY = [
  'false-failures',
  'finished-task-runs-again',
  'large-task-idles-slots',
  'job-submitted-twice',
]

async function fuzz(...args: readonly string[]) {
  return waitForCommandExit(spawn(process.execPath, ['test/fuzz/main.ts', ...args]))
}

describe.skipIf(releasedVersionSkipReason())('the fuzzer', () => {
  it.for(FOUND_EARLY)('SIM-3 finds the fault %s when it is put back', async (fault) => {
    const { stdout } = await fuzz('--put-back', fault, '--from', '1', '--seeds', '500', '--jobs', '1')
    const [, seed = ''] = /^seed (\d+) failed/m.exec(stdout) ?? []
    expect(seed, stdout).not.toBe('')
    expect(stdout).not.toMatch(/its process ended|an agent crashed/)
    expect((await fuzz('--replay', seed)).stdout).toContain(`seed ${seed}: passed`)
  })
})
