import type { Milliseconds } from '@askee/core'
import { DAY, GIB, HOUR, MINUTE } from '@askee/core/units'
import { DEFAULT_RULES } from '@askee/idle/governor/rules'
import { calculateSlotLimits, countSlots } from '@askee/worker/machines'
import { pickRandomRegion, REGIONS } from '../shared/network.ts'
import { offlineDuration, onlineDuration } from '../shared/owner-model.ts'
import { SeededRandom } from '../shared/random.ts'
import { START_TIME } from '../shared/world.ts'

export const WEEK: Milliseconds = 7 * DAY
/** Machines change their state and send heartbeats at this interval. */
export const STEP: Milliseconds = 10 * MINUTE

/** CPUs and GiB of memory. */
const HARDWARE = [
  [4, 4],
  [4, 8],
  [8, 8],
  [8, 8],
  [8, 16],
  [12, 8],
  [16, 32],
] as const
export const TASK_MEMORY = 0.75 * GIB
/** The log-normal spread of the machines' speeds. */
const SPEED_SPREAD = 0.3
/** The fraction of volunteers that leave for good during the first week, without notice. */
const LEAVERS = 0.05

export type MachineState = 'idle' | 'in-use' | 'off'

export interface Machine {
  /** The CPUs that the default rules allow while the machine is idle. */
  readonly allowedCpus: number
  readonly slots: number
  /** The share of a CPU that each task gets. */
  readonly cpuShare: number
  /** Relative to the median machine. */
  readonly speed: number
  stateAt(now: Milliseconds): MachineState
}

/** @param isBaseline counts each slot with an invitation's 2 GiB, and gives it half a CPU */
export function createMachine(seed: number, isBaseline: boolean): Machine {
  const random = new SeededRandom(seed)
  const [cpus, memory] = HARDWARE[random.below(HARDWARE.length)] ?? HARDWARE[0]
  const limits = calculateSlotLimits(DEFAULT_RULES.away, cpus, memory * GIB)
  const leavesAt = random.happens(LEAVERS) ? random.unit() * WEEK : Number.POSITIVE_INFINITY
  const speed = random.logNormal(1, SPEED_SPREAD)
  const habit = createHabit(random)
  return {
    allowedCpus: (DEFAULT_RULES.away * cpus) / 100,
    slots: countSlots(limits, isBaseline ? 2 * GIB : TASK_MEMORY),
    cpuShare: isBaseline ? 0.5 : 1,
    speed,
    stateAt: (now) => (now < leavesAt ? habit(now) : 'off'),
  }
}

/** One of four equally frequent habits: a server, an office desktop, a laptop at home, or sessions of about two hours. */
function createHabit(random: SeededRandom): Machine['stateAt'] {
  const zone = REGIONS[pickRandomRegion(random)]?.zone ?? 0
  const offset = (zone + 2 * random.unit() - 1) * HOUR
  const isBetween = (now: Milliseconds, from: number, to: number): boolean => {
    const hour = ((START_TIME + now + offset) % DAY) / HOUR
    return hour >= from && hour < to
  }
  const kind = random.below(4)
  if (kind === 0) return () => 'idle'
  if (kind === 1) return (now) => (isBetween(now, 9, 17) ? 'in-use' : 'idle')
  if (kind === 2) return (now) => (isBetween(now, 8, 18) ? 'off' : isBetween(now, 18, 23) ? 'in-use' : 'idle')
  const states: MachineState[] = []
  const extend = (state: MachineState, span: Milliseconds): void => {
    for (let time = 0; time < span; time += STEP) states.push(state)
  }
  return (now) => {
    while (states.length <= now / STEP) {
      extend('off', offlineDuration(random, states.length * STEP, zone))
      extend('idle', onlineDuration(random))
    }
    return states[now / STEP] as MachineState
  }
}
