export { formatTaskFailure } from '@askee/jobs'
