import { chooseCaseCount } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { median } from '../../bench/statistics.ts'
import { expectAllToWork } from '../../fixtures/crowd/all-work.ts'

/** More than the bound on connections, which a full mesh would otherwise keep too. */
const COUNT = chooseCaseCount(36, 150)

it(`NET-7 ${COUNT} whole agents all work for one requester, with at most 30 connections each`, async () => {
  const { peak, last } = await expectAllToWork('whole', COUNT)
  console.log(`connections: at most ${Math.max(...peak)}; at the end ${median([...last])} in the median`)
  expect(Math.max(...peak)).toBeLessThanOrEqual(30)
}, 1_800_000)
