import {
  createTaskLauncher,
  type Executor,
  stoppedError,
  type TaskExecutionComponents,
  type TaskLauncher,
} from '@askee/sandbox/runner'
import { WorkerProcess } from './worker-process.ts'

/** Runs each task in a Web Worker, with the runner and the supervision of the portable executor. */
export function createBrowserExecutor(components: TaskExecutionComponents): Executor {
  let launcher: TaskLauncher | undefined
  return {
    async start() {
      launcher ??= createTaskLauncher<WorkerProcess>(
        components,
        { spares: 0 },
        {
          launch: () => ({ process: new WorkerProcess(components.clock), ready: Promise.resolve() }),
          kindOf: ({ limits }) => `${limits.outputBytes} ${limits.cpuPercent}`,
          serve: (runner, request) => runner.configure(request),
          isReusable: () => true,
        },
      )
    },
    async stop() {
      const stopping = launcher
      launcher = undefined
      await stopping?.close()
    },
    describe: () => ({
      name: 'browser',
      // Requesters know two engines. Counting every browser as V8 never overstates the diversity of votes.
      engine: 'v8',
      engineVersion: /(?:Chrome|Firefox|Version)\/([\d.]+)/.exec(navigator.userAgent)?.[1] ?? '0.0',
      tier: 'process',
      layers: ["the browser's sandbox", 'a Web Worker without network or storage', 'duty-cycle'],
    }),
    execute: (request) => launcher?.execute(request) ?? Promise.reject(stoppedError()),
    endSeries: (series) => launcher?.endSeries(series),
  }
}
