import { spawn } from 'node:child_process'
import { expect, it } from 'vitest'
import { waitForCommandExit } from '../e2e/askee.ts'
import { releasedVersionSkipReason } from '../e2e/released.ts'

it.skipIf(releasedVersionSkipReason())(
  'SIM-3 CMP-15 the invariants hold for a fixed set of seeds',
  async () => {
    const fuzzer = spawn(process.execPath, [
      'test/fuzz/main.ts',
      '--from',
      '1',
      '--seeds',
      '150',
      '--jobs',
      '1',
    ])
    const { stdout, stderr } = await waitForCommandExit(fuzzer)
    expect(stdout + stderr).toContain('\n150 passed, 0 failed')
  },
)
