import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { createTestFolder } from './support/folder.ts'
import { bundleProgramInto, KILL_CHILD_PATH, runEncryptionKillRounds } from './support/kill-rounds.ts'

const KILLS = chooseCaseCount(20, 50)
const folder = createTestFolder()

// test/e2e/storage/killed-writers.test.ts kills writers 500 times, together with the audit log.
describe('kill -9', { timeout: 3_600_000 }, () => {
  it(`STO-2 loses no rows when a process is killed ${KILLS} times while it encrypts a plaintext database`, async () => {
    const { lost, interrupted } = await runEncryptionKillRounds(
      folder,
      await bundleProgramInto(folder, KILL_CHILD_PATH),
      KILLS,
      Math.random,
    )
    process.stdout.write(`${KILLS} kills, ${interrupted} of them in time\n`)
    expect(lost).toEqual([])
    expect(interrupted).toBeGreaterThan(KILLS / 10)
  })
})
