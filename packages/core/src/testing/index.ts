/** Fakes of the core ports, and the acceptance suites that every adapter must pass. */

export { benchmarkSize, chooseCaseCount, IS_SMOKE_RUN } from './cases.ts'
export { overrideMethods } from './decorate.ts'
export * from './memory-block-store.ts'
export * from './memory-mesh.ts'
export { MemoryMeshNode, type MemoryMeshNodeInit } from './memory-mesh-node.ts'
export type { MeshMessageKind } from './memory-transport.ts'
export { defineMeshAcceptanceTests } from './mesh-acceptance.ts'
export { eventually, type MeshTestNetwork, type VitestFunctions } from './mesh-nodes.ts'
export * from './virtual-time.ts'
