// The entry point `@askee/agent/version`, with the aliases of its renamed exports.
export * from '../version.ts'
export { /** @deprecated */ AGENT_VERSION as VERSION } from '../version.ts'
