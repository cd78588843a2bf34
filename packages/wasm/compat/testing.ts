export { /** @deprecated */ flattenCode as flatten } from '../src/testing/builder.ts'
export {
  /** @deprecated */ WEBASSEMBLY_ENGINE as ENGINE,
  /** @deprecated */ type WebAssemblyEngine as Engine,
} from '../src/testing/engine.ts'
export type { /** @deprecated */ ModuleGeneratorOptions as GenerateOptions } from '../src/testing/generate.ts'
export { /** @deprecated */ mutateBytes as mutate } from '../src/testing/mutate.ts'
