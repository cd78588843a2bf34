export * from '@askee/fleet/authority'
