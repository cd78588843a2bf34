/**
 * Small encrypted fragments that other nodes hold in memory for a short time. `createFragmentPublisher`
 * places, refreshes and retrieves this node's fragments. `createFragmentHolder` stores those of other nodes.
 */

export * from './deprecated.ts'
export { fragmentDhtKey, verifyFragment } from './document.ts'
export { type FragmentErrorCode, MAX_STORED_FRAGMENT_BYTES } from './fragment-store.ts'
export { createFragmentHolder, type FragmentHolder, type FragmentHolderComponents } from './holder.ts'
export { FRAGMENT_KINDS, type FragmentKind } from './kinds.ts'
export { FRAGMENT_LOOKUP_PROTOCOL, FRAGMENT_STORAGE_PROTOCOL } from './protocol.ts'
export * from './publisher.ts'
