import { type Clock, silentLogger, systemRandom } from '@askee/core'
import { createMemoryMeshNetwork, VirtualTime } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { createGenesis, type RelationshipStore } from '../../src/index.ts'
import { deriveHabits, type Habits } from '../../src/node/habits.ts'
import { createOwnPersonality } from '../../src/node/own-personality.ts'

function open(clock: Clock, habits?: Habits) {
  const timers = new VirtualTime()
  const genesis = createGenesis(systemRandom, clock.now())
  return createOwnPersonality(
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
    habits,
  )
}

it('PER-2 the behavior summary counts new interactions after the machine slept for an hour', () => {
  let now = 1_800_000_000_000
  const clock: Clock = { now: () => now, monotonic: () => now }
  const self = open(clock)
  self.acted('asked')
  expect(self.behavior().interactions).toBe(1)
  now += 3_600_000
  expect(self.behavior().interactions).toBe(0)
  self.acted('asked')
  expect(self.behavior().interactions).toBe(1)
})

it('PER-8 the behavior summary keeps its patience after the seed was replaced', () => {
  const { traits, quirks } = deriveHabits(new Uint8Array(32))
  for (const patience of [0, 1])
    expect(open(new VirtualTime(), { traits: { ...traits, patience }, quirks }).behavior().patience).toBe(
      patience,
    )
})
