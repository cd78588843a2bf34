import { describe, expect, it } from 'vitest'
import { nativeTestSkipReason } from '../../escape/warden.ts'
import { formatKillStatistics, runRandomKillRounds } from './kill/kill-many.ts'

const missing = nativeTestSkipReason()
if (missing !== null) console.warn(`kill -9 of agent and warden: not run here: ${missing}`)

describe.skipIf(missing !== null)('kill -9 of agent or warden', () => {
  it('SBX-5 leaves no process and no file behind, whenever it happens', async () => {
    const kills = await runRandomKillRounds(20)
    console.log(formatKillStatistics(kills))
    expect(kills.left).toEqual([])
  })
})
