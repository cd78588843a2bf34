/** Prints the share of wrong results under eight attacks on campaigns without a referee (TRU-5). */
import { seededRandom } from '@askee/core/testing'
import {
  ATTACKS,
  type Attack,
  type CampaignModel,
  type CampaignOutcome,
  simulateAttackedCampaign,
} from './campaign.ts'

const SEEDS = 10
const MODEL = { volunteers: 200, f: 1, tasks: 6000, days: 28 } as const satisfies Partial<CampaignModel>

/**
 * Simulates an attack with several seeds. Returns the mean rate of wrong results in the first and second half of the
 * run, and the fraction of time that honest nodes were excluded.
 */
export function measureAttackResistance(
  attack: Attack,
  malicious: number,
  seeds = SEEDS,
): { readonly early: number; readonly late: number; readonly harmed: number } {
  const runs = Array.from({ length: seeds }, (_, seed) =>
    simulateAttackedCampaign({ ...MODEL, attack, malicious }, seededRandom(seed)),
  )
  const mean = (of: (run: CampaignOutcome) => number): number =>
    runs.reduce((sum, run) => sum + of(run), 0) / runs.length
  const half = MODEL.tasks / 2
  return {
    early: mean(({ wrong }) => wrong[0] / half),
    late: mean(({ wrong }) => wrong[1] / half),
    harmed: mean(({ harmed }) => harmed),
  }
}

if (import.meta.main) {
  const percent = (share: number): string => (share === 0 ? '0' : `${(100 * share).toFixed(2)} %`)
  for (const attack of ATTACKS) {
    const cells = [0.1, 0.2, 0.3].map((malicious) => {
      const { early, late, harmed } = measureAttackResistance(attack, malicious)
      return [early, late, harmed].map(percent).join('; ')
    })
    process.stdout.write(`| ${attack} | ${cells.join(' | ')} |\n`)
  }
}
