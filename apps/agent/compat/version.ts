// The entry point `@askee/agent/version`, with the aliases of its renamed exports.
export * from '../src/version.ts'
export { /** @deprecated */ AGENT_VERSION as VERSION } from '../src/version.ts'
