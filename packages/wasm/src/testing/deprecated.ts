// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link flattenCode}. */
export { flattenCode as flatten } from './builder.ts'
