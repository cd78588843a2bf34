/** The compilers for tasks, and the environment of `askee build`. The cache and pinned downloads have entry points of their own. */

export type { CompilerName } from './compilation.ts'
export { runCompiler } from './compile.ts'
export { checkFortranTools, type FortranTool } from './fortran/tools.ts'
export { runBuild } from './session/run-build.ts'
export { type ProgramRunner, serveBuildCalls } from './session/worker.ts'
export { rebuildSqliteDriver } from './sqlite.ts'
