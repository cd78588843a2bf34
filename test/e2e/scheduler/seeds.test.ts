import { spawn } from 'node:child_process'
import { chooseCaseCount } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { waitForCommandExit } from '../../fixtures/askee.ts'
import { CI_SEEDS } from '../../fuzz/known-faults.ts'

const FURTHER_SEEDS = chooseCaseCount(0, 60)

async function expectSeedsToPass(from: number, count: number): Promise<string> {
  const args = ['test/fuzz/main.ts', '--from', `${from}`, '--seeds', `${count}`, '--jobs', '1']
  const { stdout, stderr } = await waitForCommandExit(spawn(process.execPath, args))
  expect(stdout + stderr).toContain(`\n${count} passed, 0 failed`)
  return stdout
}

it('SIM-3 CMP-15 CMP-19 the invariants and the contract on cost hold for a fixed set of seeds', async () => {
  const report = await expectSeedsToPass(1, CI_SEEDS)
  // After a deliberate change, record it again with `npm run test:e2e -- scheduler/seeds -u`.
  await expect(`${report.match(/^\|.*$/gm)?.join('\n')}\n`).toMatchFileSnapshot('cost.md')
  if (FURTHER_SEEDS > 0) await expectSeedsToPass(CI_SEEDS + 1, FURTHER_SEEDS)
})
