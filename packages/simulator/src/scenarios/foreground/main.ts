/**
 * Simulates the user's programs for `askee interference measure`: runs interactive workloads and reports the time of each
 * iteration. This process is started through `bin/foreground.js` and controlled over IPC. When its parent exits, this process
 * resumes any agents that the parent had suspended, and then exits too.
 */
import { type ForegroundWorkload, openForegroundWorkloads } from './workloads.ts'

/** The duration of each iteration of each foreground workload, in milliseconds. */
export type WorkloadTimings = Readonly<Record<ForegroundWorkload, readonly number[]>>

export interface MeasurementRequest {
  readonly foreground: ForegroundWorkload
  /** The blocks that are timed without a pause: each one's duration in milliseconds, and the signal that starts it, if any. */
  readonly blocks: readonly {
    readonly span: number
    readonly start?: { pid: number; signal: NodeJS.Signals }
  }[]
}

/** A message from the parent process: the pids that it suspends between measurements, or a measurement request. */
export type ForegroundProcessMessage = { readonly stoppedPids: readonly number[] } | MeasurementRequest

/** Untimed milliseconds at the start of each workload, while caches are cold. */
const WARM_UP = 50
/** The same for launches, of which the first few get faster. */
const LAUNCH_WARM_UP = 180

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

/** Returns the iteration times of each block. */
async function measure({ foreground, blocks }: MeasurementRequest): Promise<number[][]> {
  const run = async (duration: number): Promise<number[]> => {
    const times: number[] = []
    for (const end = performance.now() + duration; performance.now() < end;)
      times.push(await iterations[foreground]())
    return times
  }
  await run(foreground === 'launch' ? LAUNCH_WARM_UP : WARM_UP)
  return Array.fromAsync(blocks, ({ span, start }) => {
    if (start !== undefined) process.kill(start.pid, start.signal)
    return run(span)
  })
}
