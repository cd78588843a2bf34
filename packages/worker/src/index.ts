/** The volunteer's side: it runs tasks for the requesters that it has consented to help. */

export type * from './api.ts'
export type { WorkerComponents, WorkerJob } from './components.ts'
export type { WorkerInit } from './init.ts'
export { calculateSlotLimits } from './limits/slot-count.ts'
export { createWorker } from './worker.ts'
