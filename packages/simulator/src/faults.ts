export * from '../compat/faults.ts'
export * from './shared/fault-kinds.ts'
