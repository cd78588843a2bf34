import { beforeAll, describe, expect, it } from 'vitest'
import { createTestFolder } from './support/folder.ts'
import {
  bundleProgramInto,
  KILL_CHILD_PATH,
  runEncryptionKillRounds,
  runWriterKillRounds,
} from './support/kill-rounds.ts'

const folder = createTestFolder()
let program: string
beforeAll(async () => {
  program = await bundleProgramInto(folder, KILL_CHILD_PATH)
})

// kill-encryption.test.ts and test/e2e/storage/killed-writers.test.ts run more rounds.
describe('kill -9', { timeout: 600_000 }, () => {
  it('STO-2 loses no acknowledged write when a writing process is killed 8 times', async () => {
    const { acknowledged, lost } = await runWriterKillRounds(folder, program, 8, Math.random)
    expect(lost).toEqual([])
    expect(acknowledged).toBeGreaterThan(10)
  })

  it('STO-2 loses no rows when a process is killed while it encrypts a plaintext database', async () => {
    const { lost } = await runEncryptionKillRounds(folder, program, 2, Math.random)
    expect(lost).toEqual([])
  })
})
