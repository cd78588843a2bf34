export { formatDay } from './report.ts'
export { simulateDay } from './scenario.ts'
