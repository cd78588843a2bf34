import type { ActivityView, QuarterHourActivityView, WorkStateView } from '@askee/client'
import { errorText, type Milliseconds, type Startable } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { StateFile } from '@askee/data-directory'
import type { Worker } from '@askee/worker'
import type { SystemPorts } from '../../runtime/context.ts'

const SAMPLE_INTERVAL: Milliseconds = 10_000
/** The period that one activity record covers. Quarter hours begin at the same moments in every time zone. */
const QUARTER: Milliseconds = 15 * 60_000

export interface ActivityRecorderComponents extends Omit<SystemPorts, 'random'> {
  readonly memory: StateFile<ActivityView>
  readonly state: () => Pick<WorkStateView, 'state' | 'running' | 'reasons'>
  readonly worker: Pick<Worker, 'status'>
}

/** How long this machine worked, waited and was paused in the last 24 hours. */
export interface ActivityRecorder extends Startable {
  view(): ActivityView
}

/** Creates the activity recorder. It saves every quarter hour and on stop, so a crash loses at most 15 minutes. */
export function createActivityRecorder(components: ActivityRecorderComponents): ActivityRecorder {
  const { clock, timers, logger, memory, state, worker } = components
  let quarters: QuarterHourActivityView[] = []
  let sampledAt = 0
  let processorTime = 0

  const taskCpuTime = (): Milliseconds =>
    [...worker.status().worked.values()].reduce((sum, time) => sum + time, 0)
  const save = (): void => {
    try {
      memory.write({ quarters })
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the activity could not be saved')
    }
  }

  const sample = (): void => {
    const now = clock.now()
    const began = sampledAt
    const elapsed = now - began
    const used = taskCpuTime() - processorTime
    sampledAt = now
    processorTime += used
    // The machine slept or its clock was changed, so this interval is unknown.
    if (elapsed <= 0 || elapsed > 3 * SAMPLE_INTERVAL) return
    const { state: name, running, reasons } = state()
    // Tasks are frozen while the user is active. Short tasks may have started and finished since the last sample.
    const isRunning = name === 'working' || name === 'finishing'
    const ran = isRunning ? Math.max(0, ...running.map(({ since }) => now - since)) : 0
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
      // The gap between two tasks counts as having no work.
      const code = name === 'waiting' && reason !== undefined ? reason.code : 'work/none'
      quarter.waited += rest
      quarter.reasons = { ...quarter.reasons, [code]: (quarter.reasons?.[code] ?? 0) + rest }
    }
  }

  let stopSampling = (): void => {}
  return {
    view() {
      sample()
      const first = clock.now() - DAY
      return {
        quarters: quarters.filter((one) => one.at >= first && one.worked + one.paused + one.waited > 0),
      }
    },
    async start() {
      const stored = memory.read()
      quarters = stored === undefined || stored === 'damaged' ? [] : stored.quarters
      sampledAt = clock.now()
      processorTime = taskCpuTime()
      stopSampling = timers.every(SAMPLE_INTERVAL, sample)
    },
    async stop() {
      stopSampling()
      sample()
      save()
    },
  }
}
