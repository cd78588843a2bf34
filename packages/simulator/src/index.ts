/**
 * Runs the real consent, governor, worker, coordinator and trust state machines on a virtual clock, network and disk
 * (layer 8). libp2p, transport encryption and WebAssembly are not simulated. The same seed gives the same run.
 */
export { FAULT_KINDS, type FaultKind } from './fault-kinds.ts'
export type { MeshInit } from './mesh.ts'
export { type MeshReport, simulateMesh } from './simulate.ts'
export { simulateWeek } from './week/simulate.ts'
