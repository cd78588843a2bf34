export * from '@askee/authority'
