// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link encodeProgramInput}. */
export { encodeProgramInput as describeInput } from './input.ts'
