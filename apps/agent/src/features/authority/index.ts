export * from '@askee/authority'
export * from './deprecated.ts'
