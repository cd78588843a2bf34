/** The C and C++ compiler for tasks. The cache and pinned downloads have entry points of their own. */
export { runCompilerCommand } from './compile.ts'
