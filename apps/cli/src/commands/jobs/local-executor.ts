export { SYSTEM_COMPONENTS, withExecutor } from '@askee/jobs'
