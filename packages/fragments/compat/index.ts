export { /** @deprecated */ MAX_STORED_FRAGMENT_BYTES as MAX_HELD_BYTES } from '../src/fragment-store.ts'
export {
  /** @deprecated */ createFragmentPublisher as createOwnFragments,
  /** @deprecated */ type FragmentFields as Fields,
  /** @deprecated */ type FragmentPlacement as Placement,
  /** @deprecated */ type FragmentPublisher as OwnFragments,
  /** @deprecated */ type FragmentPublisherComponents as OwnFragmentsComponents,
} from '../src/publisher.ts'
