// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
// The entry point `@askee/simulator/traffic`, with the aliases of its renamed exports.
export * from '../node-traffic.ts'
/** @deprecated Use {@link computeAverageTraffic}. */
export { computeAverageTraffic as trafficOf } from '../node-traffic.ts'
