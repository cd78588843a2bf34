/**
 * Deterministic simulations on a virtual clock, network and disk. `mesh/` runs the product's requester and worker. `light/`
 * is a light model around their state machines, for 10,000 nodes and more. The same seed gives the same run.
 */

export { simulateRealMesh } from './mesh/simulate.ts'
export { simulateWeek } from './mesh/week.ts'
export { FAULT_KINDS, type FaultKind } from './shared/fault-kinds.ts'
export type { MeshInit } from './shared/projects.ts'
export type { MeshProgress, MeshReport } from './shared/report.ts'
export { simulateMesh } from './simulate.ts'
