import { setTimeout as sleep } from 'node:timers/promises'
import { systemClock, systemTimers } from '@askee/core'
import {
  compareSensors,
  createActivitySignalSampler,
  type MachineActivitySignals,
  readBesideReference,
} from '@askee/idle/profile'
import { check } from '../simulate/design/testbed.ts'
import type { Observation } from './checks.ts'

/** Rates need three readings, and the CPU sensor needs about this long between two. */
const INTERVAL_MS = 1100
/** A burst of load can fall into only one of two readings, so a difference must persist. */
const COMPARISON_ATTEMPTS = 2

/** Reads this computer's real sensors, as an agent does. */
export async function readSensors(): Promise<MachineActivitySignals> {
  const sampler = createActivitySignalSampler({
    clock: systemClock,
    timers: systemTimers,
    datagrams: () => 0,
  })
  try {
    for (const _ of [1, 2]) await sampler.read([]).then(() => sleep(INTERVAL_MS))
    return await sampler.read([])
  } finally {
    sampler.close()
  }
}

/** The report omits the time of the input, because it tells when the user was there. */
export function checkIdleSensor({ input }: MachineActivitySignals): Observation {
  if (typeof input === 'number')
    return 'the system reports the time of your last input. No key was pressed to test it'
  check(input === 'nobody', 'your input cannot be detected, so by default nothing is computed')
  const hasScreen = process.platform !== 'linux' || process.env.DISPLAY || process.env.WAYLAND_DISPLAY
  check(!hasScreen, 'Askee sees nobody at this screen, so it would work while you are here')
  return { unchecked: 'nobody is logged in at a screen' }
}

export function checkLoadSensors({ processor, memory, network }: MachineActivitySignals): Observation {
  const unknown = Object.entries({ processor, memory, network }).filter(([, value]) => value === null)
  check(unknown.length === 0, `not measured: ${unknown.map(([name]) => name).join(', ')}`)
  return `other programs use ${processor} % of the processors, ${memory} % of the memory and ${network} Mbit/s`
}

export async function checkSensorAccuracy(attempts = COMPARISON_ATTEMPTS): Promise<Observation> {
  const all = compareSensors(...(await readBesideReference(systemClock, systemTimers)))
  const differing = all.filter(({ agrees }) => agrees === false)
  if (differing.length > 0 && attempts > 1) return checkSensorAccuracy(attempts - 1)
  const list = (sensors: typeof all): string => sensors.map(({ text }) => text).join(', ')
  check(differing.length === 0, `Askee and systeminformation disagree: ${list(differing)}`)
  const detail = `Askee and systeminformation read: ${list(all)}`
  return all.some(({ agrees }) => agrees) ? detail : { unchecked: detail }
}
