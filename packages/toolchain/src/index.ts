/** The compilers for tasks, and the environment of `askee build`. The cache and pinned downloads have entry points of their own. */
export type { CompilerName } from './compilation.ts'
export { runCompiler, runCompilerCommand } from './compile.ts'
