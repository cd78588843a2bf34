/** The worker's state machines without I/O, for a simulator that supplies its own time, network, disk and randomness. */

export { planNextCheckpoint } from './checkpoints/checkpoint-policy.ts'
export { resolveWorkerInit } from './init.ts'
export type { WorkerEffect, WorkerEvent } from './leases/events.ts'
export { transitionWorker as stepWorker } from './leases/machine.ts'
export { initialWorkerState, type WorkerLease, type WorkerState } from './leases/state.ts'
export { calculateSlotLimits, countSlots } from './limits/slot-count.ts'
export { heartbeatListOf, selectLeasesToEnd, WORKER_PAUSED_CODE } from './protocol/admitted.ts'
