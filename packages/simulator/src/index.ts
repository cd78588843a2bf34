/**
 * Deterministic simulations on a virtual clock, network and disk. `mesh/` runs the product's requester and worker. The other files
 * are a light model around their state machines, for 10,000 nodes and more. The same seed gives the same run.
 */

export type { MeshInit } from './light/mesh.ts'
export { simulateRealMesh } from './mesh/simulate.ts'
export { simulateWeek } from './mesh/week.ts'
export { FAULT_KINDS, type FaultKind } from './shared/fault-kinds.ts'
export type { MeshProgress, MeshReport } from './shared/report.ts'
export { simulateMesh } from './simulate.ts'
