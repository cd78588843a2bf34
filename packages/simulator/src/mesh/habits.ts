import type { Milliseconds } from '@askee/core'
import { HOUR, MINUTE, SECOND } from '@askee/core/units'
import { pickRandomRegion, REGIONS } from '../shared/network.ts'
import {
  hasNoDailyCycle,
  offlineDuration,
  onlineDuration,
  ownerActiveDuration,
  relativeActivityInTimeZone,
  timeUntilOwnerActive,
} from '../shared/owner-model.ts'
import type { SimulatedVolunteer } from './volunteer.ts'
import type { World } from './world.ts'

const MAX_CLOCK_OFFSET: Milliseconds = 2 * MINUTE
const REVOKE_EVERY: Milliseconds = 40 * HOUR
const REGRANT_DELAY: Milliseconds = 30 * MINUTE
const MASS_REVOCATION_SHARE = 0.05
const PARTITION_EVERY: Milliseconds = 2 * HOUR
const PARTITION: Milliseconds = 3 * MINUTE
/** The fraction of shutdowns that kill the agent. */
const CRASHES = 0.25

export interface HabitsInit {
  readonly index: number
  /** When revocations and partitions stop. Machines keep coming and going. */
  readonly faultsEnd: Milliseconds
  readonly massRevocationAt: Milliseconds
}

/**
 * Makes a volunteer's owner use the machine, switch it off and revoke the consent. Cheaters stay online.
 * @returns the machine's region
 */
export function followHabits(world: World, volunteer: SimulatedVolunteer, init: HabitsInit): number {
  const { time } = world
  const random = world.forkRandom()
  const region = pickRandomRegion(random)
  const zone = hasNoDailyCycle(init.index) ? null : (REGIONS[region]?.zone ?? 0)
  const after = (delay: Milliseconds, callback: () => void): void =>
    void time.after(Math.ceil(delay), callback)
  const startSession = (switchOn: () => void): void => {
    switchOn()
    after(onlineDuration(random), () => {
      const how = random.happens(0.5) ? 'sleep' : random.happens(CRASHES) ? 'kill' : 'shutDown'
      const end = volunteer[how]()
      after(offlineDuration(random, world.elapsed, zone), () => startSession(end))
    })
  }
  const useLater = (): void =>
    after(timeUntilOwnerActive(random), () => {
      after(ownerActiveDuration(random), volunteer.pause('frozen'))
      useLater()
    })
  if (volunteer.cheater !== undefined) {
    volunteer.switchOn()
    return region
  }
  if (random.below(10) === 0) volunteer.setClock(Math.round((2 * random.unit() - 1) * MAX_CLOCK_OFFSET))
  const isOn = random.happens(zone === null ? 0.5 : 0.7 * relativeActivityInTimeZone(0, zone))
  after(isOn ? 0 : offlineDuration(random, 0, zone), () => startSession(() => volunteer.switchOn()))
  useLater()
  repeatFault(world, init.faultsEnd, REVOKE_EVERY, () => [volunteer.revoke(), REGRANT_DELAY])
  repeatFault(world, init.faultsEnd, PARTITION_EVERY, () => [volunteer.partition(), random.wait(PARTITION)])
  if (random.happens(MASS_REVOCATION_SHARE))
    after(init.massRevocationAt + random.unit() * 10 * SECOND, () => after(REGRANT_DELAY, volunteer.revoke()))
  return region
}

/** Injects a fault at random times until `faultsEnd`. `inject` returns the function that ends the fault, and its duration. */
export function repeatFault(
  world: World,
  faultsEnd: Milliseconds,
  meanInterval: Milliseconds,
  inject: () => readonly [end: () => void, duration: Milliseconds],
): void {
  world.time.after(Math.ceil(world.random.wait(meanInterval)), () => {
    if (world.elapsed >= faultsEnd) return
    const [end, duration] = inject()
    world.time.after(Math.ceil(duration), end)
    repeatFault(world, faultsEnd, meanInterval, inject)
  })
}
