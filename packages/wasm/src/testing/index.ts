/**
 * Test helpers for code that runs instrumented modules: a deterministic module generator, a module builder, a mutator,
 * and a reference run in this process's V8.
 */
export type { Code } from './builder.ts'
export {
  call,
  f32Bits,
  f64Bits,
  flattenCode,
  get,
  globalGet,
  globalSet,
  i32,
  i64,
  ModuleBuilder,
  set,
  tee,
  type,
  u32,
} from './builder.ts'
export * from './deprecated.ts'
export type { EngineExports, EngineGlobal, EngineMemory, WebAssemblyEngine } from './engine.ts'
export { WEBASSEMBLY_ENGINE } from './engine.ts'
export type { ModuleGeneratorOptions } from './generate.ts'
export { generateModule } from './generate.ts'
export { mutateBytes } from './mutate.ts'
export { Prng } from './prng.ts'
export type { RunResult } from './run-v8.ts'
export { runInV8 } from './run-v8.ts'
