import { type ActivityView, activitySchema, type QuarterView, type StateView } from '@askee/client'
import type { Worker } from '@askee/compute'
import {
  type Clock,
  errorText,
  type Logger,
  type Milliseconds,
  type Startable,
  type Timers,
} from '@askee/core'
import type { StateFile } from '../../runtime/state-file.ts'

/** How often it is looked what this machine does. */
const LOOK_PERIOD: Milliseconds = 10_000
/** Quarters of an hour begin together in every time zone. */
const QUARTER: Milliseconds = 15 * 60_000
const DAY: Milliseconds = 24 * 60 * 60_000

/** What is kept beyond the process. */
export const storedActivitySchema = activitySchema

export interface ActivityParts {
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
  readonly memory: StateFile<ActivityView>
  readonly state: () => Pick<StateView, 'state' | 'running' | 'reasons'>
  readonly worker: Pick<Worker, 'status'>
}

/** What this machine did in the last 24 hours. */
export interface Activity extends Startable {
  view(): ActivityView
}

/** Written down each quarter of an hour and at the stop: an agent that is killed loses no more. */
export function createActivity({ clock, timers, logger, memory, state, worker }: ActivityParts): Activity {
  let quarters: QuarterView[] = []
  let looked = 0
  let processorTime = 0

  const timeOfTasks = (): Milliseconds =>
    [...worker.status().worked.values()].reduce((sum, time) => sum + time, 0)
  const save = (): void => {
    try {
      memory.write({ quarters })
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the activity could not be written down')
    }
  }

  const look = (): void => {
    const now = clock.now()
    const began = looked
    const elapsed = now - began
    const used = timeOfTasks() - processorTime
    looked = now
    processorTime += used
    // The machine slept, or its clock was set: nobody knows what it did.
    if (elapsed <= 0 || elapsed > 3 * LOOK_PERIOD) return
    const { state: name, running, reasons } = state()
    // Beside a person tasks stand still; others may have begun and ended since the last look.
    const isMoving = name === 'working' || name === 'finishing'
    const ran = isMoving ? Math.max(0, ...running.map(({ since }) => now - since)) : 0
    const worked = Math.min(elapsed, Math.max(ran, used))
    const rest = elapsed - worked
    const at = began - (began % QUARTER)
    let quarter = quarters.find((one) => one.at === at)
    if (quarter === undefined) {
      if (quarters.length > 0) save()
      quarter = { at, worked: 0, paused: 0, waited: 0, reasons: {} }
      quarters = [...quarters.filter((one) => one.at >= now - DAY && one.at < at), quarter]
    }
    quarter.worked += worked
    if (name === 'paused') quarter.paused += rest
    else if (name !== 'unused' && rest > 0) {
      const [reason] = reasons
      // Between two tasks there was none.
      const code = name === 'waiting' && reason !== undefined ? reason.code : 'work/none'
      quarter.waited += rest
      quarter.reasons = { ...quarter.reasons, [code]: (quarter.reasons?.[code] ?? 0) + rest }
    }
  }

  let end = (): void => {}
  return {
    view() {
      look()
      const first = clock.now() - DAY
      return {
        quarters: quarters.filter(
          ({ at, worked, paused, waited }) => at >= first && worked + paused + waited > 0,
        ),
      }
    },
    async start() {
      const kept = memory.read()
      quarters = kept === undefined || kept === 'damaged' ? [] : kept.quarters
      looked = clock.now()
      processorTime = timeOfTasks()
      end = timers.every(LOOK_PERIOD, look)
    },
    async stop() {
      end()
      look()
      save()
    },
  }
}
