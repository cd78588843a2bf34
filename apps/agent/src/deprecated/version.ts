// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
// The entry point `@askee/agent/version`, with the aliases of its renamed exports.
export * from '../version.ts'
/** @deprecated Use {@link AGENT_VERSION}. */
export { AGENT_VERSION as VERSION } from '../version.ts'
