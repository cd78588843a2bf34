/**
 * Freezes all tasks as soon as the user uses the machine. A small separate process watches for input and sends the signals to
 * the tasks, so that a busy agent cannot delay the freeze. That process runs only while there are tasks.
 */

export { detectProcessControlSupport, openProcess } from './control/open-process.ts'
export type { ProcessControl, ProcessSample } from './control/process-control.ts'
export { createFreezer, type Freezer, type FreezerComponents, type FreezerInit } from './freezer.ts'
export {
  type InputSourceStatus,
  SIMULATED_INPUT_SIGNAL,
  type TaskHandle,
  type TaskProcess,
} from './messages.ts'
export { restorePriority } from './restore-priority.ts'
