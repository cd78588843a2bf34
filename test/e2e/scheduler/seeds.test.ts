import { spawn } from 'node:child_process'
import { expect, it } from 'vitest'
import { waitForCommandExit } from '../../fixtures/askee.ts'
import { releasedVersionSkipReason } from '../../fixtures/released.ts'

it.skipIf(releasedVersionSkipReason())(
  'SIM-3 CMP-15 CMP-19 the invariants and the contract on cost hold for a fixed set of seeds',
  async () => {
    const fuzzer = spawn(process.execPath, [
      'test/fuzz/main.ts',
      '--from',
      '1',
      '--seeds',
      '100',
      '--jobs',
      '1',
    ])
    const { stdout, stderr } = await waitForCommandExit(fuzzer)
    expect(stdout + stderr).toContain('\n100 passed, 0 failed')
    // After a deliberate change, record it again with `npm run test:e2e -- scheduler/seeds -u`.
    await expect(`${stdout.match(/^\|.*$/gm)?.join('\n')}\n`).toMatchFileSnapshot('cost.md')
  },
)
