// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link chooseCaseCount}. */
export { chooseCaseCount as cases } from './cases.ts'
/** @deprecated Use {@link overrideMethods}. */
export { overrideMethods as decorate } from './decorate.ts'
/** @deprecated Use {@link defineMeshAcceptanceTests}. */
export { defineMeshAcceptanceTests as meshAcceptance } from './mesh-acceptance.ts'
/** @deprecated Use {@link MessageDropRule}. */
export type { MessageDropRule as MemoryDropRule } from './memory-mesh.ts'
/** @deprecated Use {@link MeshMessageKind}. */
export type { MeshMessageKind as MemoryMessageKind } from './memory-transport.ts'
/** @deprecated Use {@link VitestFunctions}. */
export type { VitestFunctions as TestFunctions } from './mesh-nodes.ts'
