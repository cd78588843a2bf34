import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { nativeTestSkipReason } from '../../escape/warden.ts'
import { formatKillsUnderLoad, killUnderLoad } from './kill/beside.ts'
import { formatKillStatistics, runRandomKillRounds } from './kill/kill-many.ts'

/** Number of kills, as in measurement M-6. 500 take about 75 s on two idle CPUs. */
const KILLS = Number(process.env.ASKEE_KILLS ?? chooseCaseCount(10, 500))
const missing = nativeTestSkipReason()
if (missing !== null) console.warn(`kill -9 of agent and warden: not run here: ${missing}`)

describe.skipIf(missing !== null)('kill -9 of agent or warden', () => {
  it(`SBX-5 leaves no process and no file behind, in ${KILLS} kills at random moments`, async () => {
    const kills = await runRandomKillRounds(KILLS)
    console.log(formatKillStatistics(kills))
    expect(kills.left).toEqual([])
  })

  it('SBX-5 leaves no process and no file behind while all CPUs are busy', async () => {
    for (const victim of ['warden', 'agent'] as const) {
      const beside = await killUnderLoad(victim, chooseCaseCount(3, 25))
      console.log(formatKillsUnderLoad(beside))
      expect(beside.left).toEqual([])
    }
  })
})
