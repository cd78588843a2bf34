/** @deprecated Import it from `@askee/updates/install`. */
export { stageNextVersion } from '@askee/updates/install'
