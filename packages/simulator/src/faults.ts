export * from './deprecated.ts'
export * from './fault-kinds.ts'
