// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link formatOutcome}. */
export { formatOutcome as told } from './run.ts'
