// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link chooseCaseCount}. */
export { chooseCaseCount as cases } from './cases.ts'
/** @deprecated Use {@link overrideMethods}. */
export { overrideMethods as decorate } from './decorate.ts'
/** @deprecated Use {@link defineMeshAcceptanceTests}. */
export { defineMeshAcceptanceTests as meshAcceptance } from './mesh-acceptance.ts'
