import { expect, it } from 'vitest'
import { median } from '../../bench/statistics.ts'
import { expectAllToWork } from '../../fixtures/crowd/all-work.ts'

it('NET-7 150 whole agents all work for one requester, with at most 30 connections each', async () => {
  const { peak, last } = await expectAllToWork('whole', 150)
  console.log(`connections: at most ${Math.max(...peak)}; at the end ${median([...last])} in the median`)
  expect(Math.max(...peak)).toBeLessThanOrEqual(30)
}, 1_800_000)
