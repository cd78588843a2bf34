/**
 * Deterministic simulations on a virtual clock, network and disk. `mesh/` runs the product's requester and worker. The other files
 * are a light model around their state machines, for 10,000 nodes and more. The same seed gives the same run.
 */
export { FAULT_KINDS, type FaultKind } from './fault-kinds.ts'
export { simulateRealMesh } from './mesh/simulate.ts'
export { simulateWeek } from './mesh/week.ts'
export type { MeshInit } from './mesh.ts'
export type { MeshProgress, MeshReport } from './report.ts'
export { simulateMesh } from './simulate.ts'
