/** Fakes of the core ports, and the acceptance suites that every adapter must pass. */
export { chooseCaseCount } from './cases.ts'
export { overrideMethods } from './decorate.ts'
export * from './deprecated.ts'
export * from './memory-block-store.ts'
export {
  createMemoryMeshNetwork,
  type MemoryMeshInit,
  type MemoryMeshNetwork,
  type MessageDropRule,
} from './memory-mesh.ts'
export type { MemoryMeshNodeInit } from './memory-mesh-node.ts'
export type { MeshMessageKind } from './memory-transport.ts'
export { defineMeshAcceptanceTests } from './mesh-acceptance.ts'
export { eventually, type MeshTestNetwork, type VitestFunctions } from './mesh-nodes.ts'
export * from './virtual-time.ts'
