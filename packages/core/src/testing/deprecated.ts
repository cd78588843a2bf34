// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link caseCount}. */
export { quickOrThorough as cases } from './cases.ts'
/** @deprecated Use {@link overrideMethods}. */
export { overrideMethods as decorate } from './decorate.ts'
