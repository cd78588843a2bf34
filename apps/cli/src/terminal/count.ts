export { formatCount } from '@askee/core/text'
