/** What an executor outside this package needs to supervise runners of its own, as the browser tab does. */
export type { ExecutionRequest, Executor } from './executor.ts'
export type { FrameName } from './frames.ts'
export { linearMemoryLimit } from './memory-limit.ts'
export { readModuleMetadata } from './module-shape.ts'
export { stoppedError } from './spare-pool.ts'
export type { TaskExecutionComponents } from './task-execution.ts'
export { createTaskLauncher, type TaskLauncher } from './task-launcher.ts'
export {
  NOOP_LISTENER,
  type ProcessUsage,
  type ReusableProcess,
  type RunnerListener,
} from './task-process.ts'
