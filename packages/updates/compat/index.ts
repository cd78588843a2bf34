export {
  /** @deprecated */ openReleaseClient as openReleases,
  /** @deprecated */ type ReleaseClient as Releases,
  /** @deprecated */ type ReleaseClientInit as ReleasesInit,
} from '../src/releases.ts'
