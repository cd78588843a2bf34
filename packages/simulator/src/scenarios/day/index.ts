export { formatDayTimeline } from './report.ts'
export { simulateDay } from './scenario.ts'
