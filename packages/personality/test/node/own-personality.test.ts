import { type Clock, silentLogger, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { createGenesis, type RelationshipStore } from '../../src/index.ts'
import { createOwnPersonality } from '../../src/node/own-personality.ts'

it('PER-2 the behavior summary counts new interactions after the machine slept for an hour', () => {
  let now = 1_800_000_000_000
  const clock: Clock = { now: () => now, monotonic: () => now }
  const timers = new VirtualTime()
  const genesis = createGenesis(systemRandom, now)
  const self = createOwnPersonality(
    {
      mesh: createMemoryMeshNetwork({ clock, timers }).node('one' as never, { topics: new Map() }),
      relationships: {} as RelationshipStore,
      isActive: () => true,
      clock,
      timers,
      random: systemRandom,
      logger: silentLogger,
    },
    genesis,
  )
  self.acted('asked')
  expect(self.behavior().interactions).toBe(1)
  now += 3_600_000
  expect(self.behavior().interactions).toBe(0)
  self.acted('asked')
  expect(self.behavior().interactions).toBe(1)
})
