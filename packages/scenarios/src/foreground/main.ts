/**
 * Simulates the user's programs for `askee interference measure`: runs interactive workloads and reports the time of each
 * iteration. This process is started through `bin/foreground.js` and controlled over IPC. When its parent exits, this process
 * resumes any agents that the parent had suspended, and then exits too.
 */
import { SIMULATED_INPUT_SIGNAL } from '@askee/freezer'
import { type ForegroundWorkload, openForegroundWorkloads } from './workloads.ts'

/** The duration of each iteration of each foreground workload, in milliseconds. */
export type WorkloadTimings = Readonly<Record<ForegroundWorkload, readonly number[]>>

export interface MeasurementRequest {
  readonly foregrounds: readonly ForegroundWorkload[]
  /** How long to run each workload, in milliseconds. */
  readonly span: number
  /** The pid of the agent's input watcher. If set, the watcher gets a signal when timing starts, which simulates user input. */
  readonly watcherPid?: number
}

/** A message from the parent process: the pids that it suspends between measurements, or a measurement request. */
export type ForegroundProcessMessage = { readonly stoppedPids: readonly number[] } | MeasurementRequest

/** Untimed milliseconds at the start of each workload, while caches are cold. */
const WARM_UP = 20

process.title = 'askee-foreground'
const iterations = await openForegroundWorkloads()

let stoppedPids: readonly number[] = []

process.on('message', (message: ForegroundProcessMessage) => {
  if ('stoppedPids' in message) stoppedPids = message.stoppedPids
  else void measure(message).then((times) => process.send?.(times))
})
process.once('disconnect', () => {
  // The parent was killed. Its agents notice that and exit, but only once they run again.
  for (const pid of stoppedPids) {
    try {
      process.kill(pid, 'SIGCONT')
    } catch {
      // The process has already exited.
    }
  }
  process.exit()
})
process.send?.('ready')

async function measure(request: MeasurementRequest): Promise<Partial<WorkloadTimings>> {
  const { foregrounds, span, watcherPid } = request
  const times: Partial<Record<ForegroundWorkload, number[]>> = {}
  for (const name of foregrounds) {
    const iterate = iterations[name]
    const warm = performance.now() + WARM_UP
    while (performance.now() < warm) await iterate()
    if (watcherPid !== undefined) process.kill(watcherPid, SIMULATED_INPUT_SIGNAL)
    const end = performance.now() + span
    const durations: number[] = []
    while (performance.now() < end) durations.push(await iterate())
    times[name] = durations
  }
  return times
}
