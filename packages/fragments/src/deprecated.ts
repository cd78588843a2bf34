// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link MAX_STORED_FRAGMENT_BYTES}. */
export { MAX_STORED_FRAGMENT_BYTES as MAX_HELD_BYTES } from './fragment-store.ts'
/** @deprecated Use {@link FragmentFields}. */
export type { FragmentFields as Fields } from './publisher.ts'
/** @deprecated Use {@link FragmentPlacement}. */
export type { FragmentPlacement as Placement } from './publisher.ts'
/** @deprecated Use {@link FragmentPublisher}. */
export type { FragmentPublisher as OwnFragments } from './publisher.ts'
/** @deprecated Use {@link FragmentPublisherComponents}. */
export type { FragmentPublisherComponents as OwnFragmentsComponents } from './publisher.ts'
/** @deprecated Use {@link createFragmentPublisher}. */
export { createFragmentPublisher as createOwnFragments } from './publisher.ts'
