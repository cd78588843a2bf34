import { errorText, limitDutyCycle, type Milliseconds } from '@askee/core'
import type { StateFile } from '@askee/data-directory'
import { z } from 'zod'
import type { SystemPorts } from '../../runtime/context.ts'

/** The totals are saved after this time or this much traffic, which bounds what a crash loses. A slow disk makes it rarer. */
const SAVE_INTERVAL: Milliseconds = 15 * 60_000
const SAVE_BYTES = 10e6

/** Bytes by calendar month, such as `2026-1`. */
export const monthlyTrafficSchema = z.record(z.string(), z.number())

export interface TrafficLedgerComponents extends Pick<SystemPorts, 'clock' | 'logger'> {
  readonly file: StateFile<z.output<typeof monthlyTrafficSchema>>
  /** Returns the bytes sent and received since the agent started. */
  readonly transferred: () => number
}

/** This agent's traffic in each calendar month, across restarts. */
export interface TrafficLedger {
  /** Adds the traffic since the last call to the current month, and returns the totals. */
  update(): { readonly monthBytes: number; readonly previousMonthBytes: number; readonly totalBytes: number }
  /** Never throws. */
  save(): void
}

export function openTrafficLedger({
  clock,
  logger,
  file,
  transferred,
}: TrafficLedgerComponents): TrafficLedger {
  const stored = file.read()
  const months = typeof stored === 'object' ? stored : {}
  let counted = 0
  let saved = 0
  let savedAt = clock.monotonic()

  const monthKey = (monthsAgo: number): string => {
    const today = new Date(clock.now())
    const first = new Date(today.getFullYear(), today.getMonth() - monthsAgo)
    return `${first.getFullYear()}-${first.getMonth() + 1}`
  }
  const count = (): void => {
    const [key, bytes] = [monthKey(0), Math.max(counted, transferred())]
    months[key] = (months[key] ?? 0) + bytes - counted
    counted = bytes
  }
  const save = (): void => {
    count()
    if (counted === saved) return
    saved = counted
    savedAt = clock.monotonic()
    try {
      file.write(months)
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the traffic totals could not be saved')
    }
  }
  const saveRegularly = limitDutyCycle(clock, save)
  return {
    save,
    update() {
      count()
      if (counted - saved >= SAVE_BYTES || clock.monotonic() - savedAt >= SAVE_INTERVAL) saveRegularly()
      return {
        monthBytes: months[monthKey(0)] ?? 0,
        previousMonthBytes: months[monthKey(1)] ?? 0,
        totalBytes: Object.values(months).reduce((sum, bytes) => sum + bytes, 0),
      }
    },
  }
}
