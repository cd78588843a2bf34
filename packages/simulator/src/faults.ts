export * from './shared/fault-kinds.ts'
