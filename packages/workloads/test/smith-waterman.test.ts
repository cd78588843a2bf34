import { fromUtf8, utf8 } from '@askee/core'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { PROTEINS } from '../src/data/proteins.ts'
import { proteinPairsPerTask, summarizeScores } from '../src/data-processing/smith-waterman.ts'
import { WORKLOADS } from '../src/index.ts'
import { InputWriter } from '../src/wire.ts'
import { runModule } from './host.ts'
import {
  AMINO_ACID_CODES,
  embossTestSkipReason,
  localAlignmentScore,
  runEmbossWater,
} from './reference/smith-waterman.ts'
import { EMBOSS_WATER_SCORES } from './reference/water-scores.ts'

/** Runs the task on protein pairs and returns their scores. The gap costs are in half score units. */
async function scores(
  pairs: readonly (readonly [string, string])[],
  open = 20,
  extend = 1,
): Promise<string[]> {
  const input = new InputWriter().u32(open).u32(extend).u32(pairs.length)
  for (const sequence of pairs.flat()) input.u32(sequence.length).bytes(utf8(sequence))
  return fromUtf8((await runModule('smith-waterman', input.finish())).output)
    .trimEnd()
    .split('\n')
}

const residues = fc.string({ unit: fc.constantFrom(...AMINO_ACID_CODES), minLength: 1, maxLength: 25 })

describe('smith-waterman', () => {
  it('SIM-1 reproduces the recorded scores of EMBOSS water', async () => {
    const pairs = proteinPairsPerTask('default').flat()
    expect(pairs).toEqual(EMBOSS_WATER_SCORES.map(([a, b]) => [a, b]))
    const recorded = EMBOSS_WATER_SCORES.map(([, , score]) => score)
    expect(await scores(pairs.map(([a, b]) => [PROTEINS[a], PROTEINS[b]]))).toEqual(recorded)
    expect(WORKLOADS.get('smith-waterman')?.expected('default')).toBe(summarizeScores(recorded))
  })

  const missing = embossTestSkipReason()
  if (missing !== undefined) console.warn(`skipped: ${missing}`)

  it.skipIf(missing !== undefined)('SIM-1 matches the scores of the installed EMBOSS water', async () => {
    // Not shorter: water 6.6.0 prints a meaningless score for a sequence of one residue.
    const long = residues.filter((sequence) => sequence.length >= 8)
    const random = await fc.sample(fc.tuple(long, long), { numRuns: 10, seed: 4 })
    // Related sequences with pieces missing, so that the best alignments need gaps.
    const { HBA_HUMAN, HBB_HUMAN, RASH_HUMAN } = PROTEINS
    const gapped = [
      [HBA_HUMAN, HBA_HUMAN.slice(0, 60) + HBA_HUMAN.slice(75)],
      [HBB_HUMAN.slice(0, 40) + HBB_HUMAN.slice(44, 90) + HBB_HUMAN.slice(98), HBB_HUMAN],
      [RASH_HUMAN.slice(0, 50) + HBA_HUMAN.slice(20, 45) + RASH_HUMAN.slice(50), RASH_HUMAN],
    ] as [string, string][]
    const pairs = [...gapped, ...random]
    const fromWater = pairs.map(([a, b]) => runEmbossWater(a, b))
    expect(await scores(pairs)).toEqual(fromWater)
  })

  it('SIM-1 matches the original cubic recurrence for any gap costs', async () => {
    const pairs = fc.array(fc.tuple(residues, residues), { minLength: 1, maxLength: 4 })
    await fc.assert(
      fc.property(pairs, fc.nat(24), fc.nat(24), async (several, one, other) => {
        const [extend, open] = [Math.min(one, other), Math.max(one, other)]
        const expected = several.map(([a, b]) => localAlignmentScore(a, b, open / 2, extend / 2).toFixed(1))
        expect(await scores(several, open, extend)).toEqual(expected)
      }),
      { numRuns: 60 },
    )
  })

  it('WSM-1 traps on a letter that is not an amino acid code', async () => {
    await expect(scores([['MKV', 'MJV']])).rejects.toThrow('unreachable')
  })
})
