import type { Clock, Milliseconds, Timers } from '@askee/core'

const PERIOD: Milliseconds = 100
/** Polling period while tasks are frozen. There is nothing to measure then, and frequent wake-ups would add load. */
const FROZEN_PERIOD: Milliseconds = 1000
/** Number of latency samples in each five-second report. */
const SAMPLES = 50
/** The reported latency is this percentile of the samples. */
const PERCENTILE = 0.9

/** How late timers normally fire, even on an idle machine: Windows ticks every 15.6 ms, and macOS coalesces timers. */
export const NORMAL_TIMER_DELAY_MS: Milliseconds =
  process.platform === 'win32' || process.platform === 'darwin' ? 16 : 0

export interface WakeLatencyComponents {
  readonly clock: Clock
  readonly timers: Timers
  /** Whether tasks are currently allowed to run. Latency is not sampled while they are frozen. */
  readonly tasksMayRun: () => boolean
  /** Timer delay that is normal for this system, which is subtracted from the latency. Default: 0. */
  readonly slack?: Milliseconds
}

/**
 * Measures how late a sleeping process wakes up, which indicates how responsive the user's programs are.
 * @param report called every five seconds with the latency in milliseconds
 */
export function monitorWakeLatency(
  { clock, timers, tasksMayRun, slack = 0 }: WakeLatencyComponents,
  report: (late: Milliseconds) => void,
): void {
  let samples: Milliseconds[] = []
  const sleep = (): void => {
    const period = tasksMayRun() ? PERIOD : FROZEN_PERIOD
    const due = clock.monotonic() + period + slack
    timers.after(period, () => {
      if (period === PERIOD && tasksMayRun()) samples.push(Math.max(0, clock.monotonic() - due))
      if (samples.length === SAMPLES) {
        report(samples.sort((a, b) => a - b)[SAMPLES * PERCENTILE] ?? 0)
        samples = []
      }
      sleep()
    })
  }
  sleep()
}
