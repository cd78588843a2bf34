// The entry point `@askee/simulator/traffic`, with the aliases of its renamed exports.
export * from '../light/node-traffic.ts'
export { /** @deprecated */ computeAverageTraffic as trafficOf } from '../light/node-traffic.ts'
