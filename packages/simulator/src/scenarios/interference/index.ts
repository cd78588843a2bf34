export { type MeasuredInterference, measureInterference } from './measure.ts'
export type { ConditionReport, SlowdownRow } from './report.ts'
