// The entry point `@askee/simulator/traffic`, with the aliases of its renamed exports.
export * from '../src/shared/node-traffic.ts'
export { /** @deprecated */ computeAverageTraffic as trafficOf } from '../src/shared/node-traffic.ts'
