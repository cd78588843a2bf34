export { /** @deprecated */ flattenCode as flatten } from './builder.ts'
export {
  /** @deprecated */ WEBASSEMBLY_ENGINE as ENGINE,
  /** @deprecated */ type WebAssemblyEngine as Engine,
} from './engine.ts'
export type { /** @deprecated */ ModuleGeneratorOptions as GenerateOptions } from './generate.ts'
export { /** @deprecated */ mutateBytes as mutate } from './mutate.ts'
