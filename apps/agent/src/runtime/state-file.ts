export { type StateFile, stateFile } from '@askee/data-directory'
