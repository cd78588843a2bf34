import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { chooseCaseCount } from '@askee/core/testing'
import { beforeAll, describe, expect, it } from 'vitest'
import { createTestFolder } from './support/folder.ts'
import {
  type CorruptionOutcome,
  classifyCorruption,
  flipBitInFile,
  isCorruptionPossiblyHarmless,
  listFileSizes,
  makeSnapshots,
  reportedFileName,
  type StoreSnapshot,
} from './support/hostile.ts'
import { createBlockCorruptionTester } from './support/one-block-store.ts'
import { createDatabaseCorruptionTester } from './support/one-database.ts'

const folder = createTestFolder()
const work = join(folder, 'work')
/** The test corrupts, one at a time, every byte within this distance of a file's start or end. 400 cover all headers. */
const EDGE_BYTES = chooseCaseCount(40, 400)
/**
 * How many byte positions are corrupted in the middle of a large file. A sample suffices, because one check protects them all.
 */
const MIDDLE_POSITIONS = chooseCaseCount(20, 500)
/** `ASKEE_FLIPS=all` flips every byte of every file, which is slow. */
const ALL = process.env.ASKEE_FLIPS === 'all'

/** Returns a function that flips a bit in `file` and classifies the outcome without opening the whole store. */
async function createFlipTester(
  stored: StoreSnapshot,
  file: string,
): Promise<(at: number) => CorruptionOutcome | Promise<CorruptionOutcome>> {
  if (file.startsWith('blocks')) {
    const alone = await createBlockCorruptionTester(stored, work)
    return (at) => alone.judge(file, at)
  }
  if (!file.includes('.db')) return (at) => classifyCorruption(stored, work, flipBitInFile(file, at))
  const bytes = readFileSync(join(stored.directory, file))
  const alone = await createDatabaseCorruptionTester(stored, reportedFileName(file), work)
  return (at) => alone.judge(file.slice(reportedFileName(file).length), at, bytes[at] as number)
}

function positionsToCorrupt(size: number): number[] {
  const middle = size - 2 * EDGE_BYTES
  // An odd stride reaches every offset within a word, row or page.
  const stride = ALL ? 1 : Math.max(1, Math.ceil(middle / MIDDLE_POSITIONS)) | 1
  return Array.from({ length: size }, (_, at) => at).filter(
    (at) => at < EDGE_BYTES || at >= size - EDGE_BYTES || (at - EDGE_BYTES) % stride === 0,
  )
}

let snapshots: Readonly<Record<'closed' | 'crashed' | 'older', StoreSnapshot>>
beforeAll(async () => {
  snapshots = await makeSnapshots(folder, 10)
})

describe('exhaustive bit flips on disk', { timeout: 3_600_000 }, () => {
  it.each(['closed', 'crashed'] as const)(
    'STO-1 detects every flipped byte in a store that was %s',
    async (state) => {
      const stored = snapshots[state]
      for (const [file, size] of listFileSizes(stored)) {
        const one = await createFlipTester(stored, file)
        const counts: Record<string, number> = {}
        const places = positionsToCorrupt(size)
        for (const at of places) {
          const outcome = await one(at)
          const result = outcome.kind === 'named' ? outcome.code : outcome.kind
          counts[result] = (counts[result] ?? 0) + 1
          const where = `${state} ${file} at ${at} of ${size}`
          const allowed = isCorruptionPossiblyHarmless(state, file) ? ['named', 'whole'] : ['named']
          if (!allowed.includes(outcome.kind)) expect({ where, ...outcome }).toEqual({ where, kind: allowed })
          if (outcome.kind === 'named') expect(outcome.text).toContain(reportedFileName(file))
        }
        process.stdout.write(
          `${state} ${file}, ${places.length} of ${size} bytes: ${JSON.stringify(counts)}\n`,
        )
      }
    },
  )
})
