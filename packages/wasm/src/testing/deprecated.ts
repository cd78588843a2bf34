// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link flattenCode}. */
export { flattenCode as flatten } from './builder.ts'
/** @deprecated Use {@link ModuleGeneratorOptions}. */
export type { ModuleGeneratorOptions as GenerateOptions } from './generate.ts'
/** @deprecated Use {@link mutateBytes}. */
export { mutateBytes as mutate } from './mutate.ts'
/** @deprecated Use {@link WebAssemblyEngine}. */
export type { WebAssemblyEngine as Engine } from './engine.ts'
/** @deprecated Use {@link WEBASSEMBLY_ENGINE}. */
export { WEBASSEMBLY_ENGINE as ENGINE } from './engine.ts'
