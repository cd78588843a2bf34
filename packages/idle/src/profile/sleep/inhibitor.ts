import type { Logger, Milliseconds, Timers } from '@askee/core'
import { readBattery } from '../linux/power.ts'
import { loadLibrary, systemSensors } from '../system/index.ts'
import type { SystemSensors } from '../system/sensors.ts'
import { createCommandSleepLock } from './command.ts'
import { createLinuxSleepLock } from './linux.ts'
import type { SleepLock } from './lock.ts'
import { createWindowsSleepLock } from './windows.ts'

/** The interval at which the power source and the lock are checked. */
const CHECK_PERIOD: Milliseconds = 30_000

/** `battery` and `unavailable` are the reasons why a wanted lock is not held. */
type SleepInhibitorState = 'off' | 'held' | 'battery' | 'unavailable'

export interface SleepInhibitorComponents {
  readonly timers: Timers
  readonly logger: Logger
  /** Default: this system's. */
  readonly lock?: SleepLock
  readonly battery?: SystemSensors['battery']
}

/** Prevents idle sleep while the machine is on mains power. The screen still turns off. */
export interface SleepInhibitor {
  /**
   * Sets whether the machine should stay awake. Idempotent, and never throws.
   * @param linger delays the release, because taking the lock again can start a process
   */
  set(isWanted: boolean, linger?: Milliseconds): void
  state(): SleepInhibitorState
}

/** @param reason shown to the user by systems that list their inhibitors */
export function createSleepInhibitor(components: SleepInhibitorComponents, reason: string): SleepInhibitor {
  const { timers, logger } = components
  const { lock = createSystemLock(timers, reason), battery = systemSensors?.battery ?? readBattery } =
    components
  let state: SleepInhibitorState = 'off'
  let stopChecks: (() => void) | undefined
  let cancelRelease = (): void => {}
  /** Updates run one at a time, so that a release cannot overtake its acquisition. */
  let updating = Promise.resolve()

  async function apply(): Promise<SleepInhibitorState> {
    const isWanted = stopChecks !== undefined
    if (isWanted && battery() === 'mains') return (await lock.acquire()) ? 'held' : 'unavailable'
    lock.release()
    return isWanted ? 'battery' : 'off'
  }

  function update(): void {
    updating = updating.then(async () => {
      const next = await apply().catch(() => 'unavailable' as const)
      if (next !== state) logger.debug({ state: next, reason }, 'the sleep inhibitor changed')
      state = next
    })
  }

  function set(isWanted: boolean, linger = 0): void {
    cancelRelease()
    if (isWanted === (stopChecks !== undefined)) return
    if (!isWanted && linger > 0) {
      cancelRelease = timers.after(linger, () => set(false))
      return
    }
    stopChecks?.()
    stopChecks = isWanted ? timers.every(CHECK_PERIOD, update) : undefined
    update()
  }

  return { set, state: () => state }
}

function createSystemLock(timers: Timers, reason: string): SleepLock {
  if (process.platform === 'win32') return createWindowsSleepLock(loadLibrary)
  if (process.platform === 'darwin') return createCommandSleepLock('/usr/bin/caffeinate', ['-i'])
  return createLinuxSleepLock(timers, reason)
}
