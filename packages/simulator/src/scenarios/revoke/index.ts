export { listFailures, type Quantiles, type RevocationReport } from './report.ts'
export { simulateRevocations } from './scenario.ts'
