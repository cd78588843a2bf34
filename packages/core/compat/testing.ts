export { /** @deprecated */ chooseCaseCount as cases } from '../src/testing/cases.ts'
export { /** @deprecated */ overrideMethods as decorate } from '../src/testing/decorate.ts'
export type { /** @deprecated */ MessageDropRule as MemoryDropRule } from '../src/testing/memory-mesh.ts'
export type {
  /** @deprecated */ MeshMessageKind as MemoryMessageKind,
} from '../src/testing/memory-transport.ts'
export {
  /** @deprecated */ defineMeshAcceptanceTests as meshAcceptance,
} from '../src/testing/mesh-acceptance.ts'
export type { /** @deprecated */ VitestFunctions as TestFunctions } from '../src/testing/mesh-nodes.ts'
