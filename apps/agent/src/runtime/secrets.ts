export { openSecrets } from '@askee/data-directory'
