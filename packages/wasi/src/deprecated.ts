// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link encodeProgramInput}. */
export { encodeProgramInput as describeInput } from './input.ts'
/** @deprecated Use {@link decodeProgramOutput}. */
export { decodeProgramOutput as readOutput } from './output.ts'
