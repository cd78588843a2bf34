export * from './deprecated.ts'
export * from './shared/fault-kinds.ts'
