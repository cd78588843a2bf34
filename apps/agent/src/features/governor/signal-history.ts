import { errorText, type Milliseconds } from '@askee/core'
import { endOfHistoryInterval, HISTORY_RETENTION_MS, mergeWorstSignals } from '@askee/idle/governor'
import { activitySignalsSchema, type MachineActivitySignals } from '@askee/idle/profile/signals'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { openDisposableStateFile } from '../../runtime/state-files.ts'

/** The interval between writes to disk. A crash loses at most this much history. */
const SAVE_PERIOD: Milliseconds = 30 * 60_000

const stateSchema = z.strictObject({ past: z.array(activitySignalsSchema).max(10_000) })

/** The machine's past signals, one record for every five minutes. They show how much work a set of rules would have allowed. */
export interface SignalHistory {
  add(signals: MachineActivitySignals): void
  /** The completed records, oldest first. */
  past(): readonly MachineActivitySignals[]
  start(): void
  stop(): void
}

/** Creates the signal history, which is stored in an encrypted state file. */
export function createSignalHistory(base: AgentContext): SignalHistory {
  const { timers, logger } = base
  const file = openDisposableStateFile(base, 'signals', stateSchema)
  let past: MachineActivitySignals[] = []
  let current: MachineActivitySignals | undefined
  let isSaved = true
  const save = (): void => {
    if (isSaved) return
    try {
      file.write({ past })
      isSaved = true
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the history of activity signals could not be saved')
    }
  }
  let stopSaving = (): void => {}
  return {
    add(signals) {
      const at = endOfHistoryInterval(signals.at)
      if (current !== undefined && current.at !== at) {
        past = [...past.filter((one) => one.at > signals.at - HISTORY_RETENTION_MS && one.at < at), current]
        current = undefined
        isSaved = false
      }
      current = { ...mergeWorstSignals(current, signals), at }
    },
    past: () => past,
    start() {
      past = file.read()?.past ?? []
      stopSaving = timers.every(SAVE_PERIOD, save)
    },
    stop() {
      stopSaving()
      save()
    },
  }
}
