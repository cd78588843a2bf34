import { type NodeId, silentLogger, systemRandom } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { MINUTE } from '@askee/core/units'
import { expect, it } from 'vitest'
import { fragmentDhtKey } from '../../src/fragments/document.ts'
import { createFragmentPublisher } from '../../src/fragments/index.ts'
import { createHolderNetwork } from './nodes.ts'

it('NET-7 a fragment goes to connected nodes while its node settles, and to the closest ones soon after', async () => {
  const { time, node, owner } = await createHolderNetwork(30)
  const plain = await node('owner')
  const byDistance = plain.closestKnown(fragmentDhtKey(owner.id, 'core'), 30)
  const known = byDistance.slice(-5)
  let isSettling = true
  const publisher = createFragmentPublisher({
    mesh: overrideMethods(plain, { closestKnown: () => known }),
    owner,
    secret: systemRandom.bytes(32),
    fields: { core: () => ({ version: 1 }) },
    isSettling: () => isSettling,
    clock: time,
    timers: time,
    random: systemRandom,
    logger: silentLogger,
  })
  const holders = (): readonly NodeId[] | undefined => publisher.placements()[0]?.holders
  await publisher.start()
  await time.advance(7 * MINUTE)
  expect(holders()).toEqual(known)
  isSettling = false
  await time.advance(5 * MINUTE)
  expect(holders()).toEqual(byDistance.slice(0, 5))
})
