export * from '@askee/authority'
export * from '../../../compat/authority.ts'
