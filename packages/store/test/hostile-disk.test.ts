import { cpSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { createTestFolder } from './support/folder.ts'
import {
  type CorruptionOutcome,
  classifyCorruption,
  flipBitInFile,
  isCorruptionPossiblyHarmless,
  listFileSizes,
  makeSnapshots,
  pickBytePositions,
  reportedFileName,
  type StoreSnapshot,
  truncateFile,
} from './support/hostile.ts'

const folder = createTestFolder()
const work = join(folder, 'work')
/** How many byte positions are corrupted per file. bit-flips.test.ts uses more. */
const SAMPLES = 2
/** The seed that selects which byte positions are corrupted. */
const SEED = 26

let standings: Readonly<Record<'closed' | 'crashed' | 'older', StoreSnapshot>>
beforeAll(async () => {
  standings = await makeSnapshots(folder, 40)
})

/**
 * Asserts that the store reported the corruption with the file's name. If corrupting this file can be harmless, the store may
 * instead have returned all of its data intact.
 */
function expectNamed(
  state: 'closed' | 'crashed',
  file: string,
  where: string,
  outcome: CorruptionOutcome,
): void {
  const expected = isCorruptionPossiblyHarmless(state, file) ? ['named', 'whole'] : ['named']
  expect({ state, where, ...outcome }).toEqual({
    state,
    where,
    ...outcome,
    kind: expect.toBeOneOf(expected),
  })
  if (outcome.kind === 'named') expect(outcome.text).toContain(reportedFileName(file))
}

describe('disk corruption', { timeout: 300_000 }, () => {
  it('STO-1 reads back all data after a clean close and after a crash', async () => {
    for (const stored of Object.values(standings)) {
      expect(await classifyCorruption(stored, work, () => undefined)).toEqual({ kind: 'whole' })
    }
    expect(listFileSizes(standings.crashed).map(([file]) => file)).toEqual(
      expect.arrayContaining(['rows.db-wal', 'rows.db-shm', 'generations', 'store-key', 'blocks/key-check']),
    )
  })

  it.each(['closed', 'crashed'] as const)(
    'STO-1 reports flipped bytes in a store that was %s',
    async (state) => {
      for (const [file, size] of listFileSizes(standings[state])) {
        for (const at of pickBytePositions(size, SAMPLES, SEED)) {
          const outcome = await classifyCorruption(standings[state], work, flipBitInFile(file, at))
          expectNamed(state, file, `${file} at ${at} of ${size}`, outcome)
        }
      }
    },
  )

  it.each(['closed', 'crashed'] as const)(
    'STO-1 reports truncated files in a store that was %s',
    async (state) => {
      for (const [file, size] of listFileSizes(standings[state])) {
        for (const length of new Set([0, 1, size >> 1, size - 4096, size - 1].filter((one) => one >= 0))) {
          const outcome = await classifyCorruption(standings[state], work, truncateFile(file, length))
          expectNamed(state, file, `${file} to ${length} of ${size}`, outcome)
        }
      }
    },
  )

  it.each(['closed', 'crashed'] as const)(
    'STO-1 reports missing files in a store that was %s',
    async (state) => {
      for (const [file] of listFileSizes(standings[state])) {
        const outcome = await classifyCorruption(standings[state], work, (directory) =>
          rmSync(join(directory, file)),
        )
        // Blocks are a cache, so there is no record of which ones existed.
        if (file.endsWith('.sealed')) expect(outcome).toEqual({ kind: 'lost' })
        else if (isCorruptionPossiblyHarmless(state, file)) expect(outcome.kind).toBeOneOf(['whole', 'named'])
        else expect([file, outcome]).toEqual([file, expect.objectContaining({ kind: 'named' })])
      }
    },
  )

  it.each(['closed', 'crashed'] as const)(
    'STO-1 reports rolled-back files and swapped databases in a store that was %s',
    async (state) => {
      const stored = standings[state]
      for (const file of ['rows.db', 'fields.db', 'generations']) {
        const outcome = await classifyCorruption(stored, work, (directory) => {
          cpSync(join(standings.older.directory, file), join(directory, file))
          for (const end of ['-wal', '-shm']) rmSync(join(directory, `${file}${end}`), { force: true })
        })
        expect([file, outcome]).toEqual([file, expect.objectContaining({ kind: 'named' })])
      }
      const swap = (directory: string): void => {
        for (const end of state === 'crashed' ? ['', '-wal', '-shm'] : ['']) {
          renameSync(join(directory, `rows.db${end}`), join(directory, 'x'))
          renameSync(join(directory, `fields.db${end}`), join(directory, `rows.db${end}`))
          renameSync(join(directory, 'x'), join(directory, `fields.db${end}`))
        }
      }
      expect(await classifyCorruption(stored, work, swap)).toMatchObject({
        kind: 'named',
        code: 'store/swapped',
      })
    },
  )
})
