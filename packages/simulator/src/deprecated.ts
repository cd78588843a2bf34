// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link DEFAULT_FAULTS}. */
export { DEFAULT_FAULTS as USUAL_FAULTS } from './fault-kinds.ts'
/** @deprecated Use {@link isNextResultALie}. */
export { isNextResultALie as hasTurned } from './fault-kinds.ts'
/** @deprecated Use {@link SLOW_NODE_DELAY}. */
export { SLOW_NODE_DELAY as SLOWNESS } from './fault-kinds.ts'
