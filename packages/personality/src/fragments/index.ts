/**
 * Small encrypted fragments that other nodes hold in memory for a short time. `createFragmentPublisher`
 * places, refreshes and retrieves this node's fragments. `createFragmentHolder` stores those of other nodes.
 * The folder `lasting` has the fragments that stay on disk for weeks.
 */

export { fragmentDhtKey, verifyFragment } from './document.ts'
export { type FragmentErrorCode, MAX_STORED_FRAGMENT_BYTES } from './fragment-store.ts'
export { createFragmentHolder, type FragmentHolder, type FragmentHolderComponents } from './holder.ts'
export { FRAGMENT_KINDS, type FragmentKind } from './kinds.ts'
export * from './lasting/client.ts'
export {
  isCurrent as isCurrentFragment,
  isPostdated,
  LASTING_FRAGMENT_COPIES,
  LASTING_FRAGMENT_LIFETIME,
  MAX_LASTING_CONTENT_BYTES,
  signLastingFragment,
} from './lasting/document.ts'
export * from './lasting/holder.ts'
export type { LastingFragmentRow, LastingFragmentTable } from './lasting/project-store.ts'
export {
  type FragmentProject,
  MAX_PROJECT_FRAGMENT_BYTES,
  MAX_PROJECT_LASTING_BYTES,
} from './project-quota.ts'
export { FRAGMENT_LOOKUP_PROTOCOL, FRAGMENT_STORAGE_PROTOCOL } from './protocol.ts'
export * from './publisher.ts'
