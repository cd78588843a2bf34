import { it } from 'vitest'
import { expectAllToWork } from '../../fixtures/crowd/all-work.ts'

it('NET-7 100 volunteers behind one address all work for one requester at once', async () => {
  await expectAllToWork('light', 100)
})
