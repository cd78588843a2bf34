/**
 * Test helpers for code that runs instrumented modules: a deterministic module generator, a module builder, a mutator,
 * and a reference run in this process's V8.
 */

export * from './builder.ts'
export * from './engine.ts'
export * from './generate.ts'
export * from './large-task.ts'
export * from './mutate.ts'
export * from './prng.ts'
export * from './run-v8.ts'
