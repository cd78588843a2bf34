/** @deprecated Use {@link MAX_STORED_FRAGMENT_BYTES}. */
export { MAX_STORED_FRAGMENT_BYTES as MAX_HELD_BYTES } from './fragment-store.ts'
/** @deprecated Use {@link FragmentFields}. */
/** @deprecated Use {@link FragmentPublisher}. */
/** @deprecated Use {@link FragmentPublisherComponents}. */
/** @deprecated Use {@link FragmentPlacement}. */
export type {
  FragmentFields as Fields,
  FragmentPlacement as Placement,
  FragmentPublisher as OwnFragments,
  FragmentPublisherComponents as OwnFragmentsComponents,
} from './own-fragments.ts'
/** @deprecated Use {@link createFragmentPublisher}. */
export { createFragmentPublisher as createOwnFragments } from './own-fragments.ts'
