export {
  /** @deprecated */ generateReleaseKeyFiles as makeKeys,
  /** @deprecated */ unlockReleaseKeys as openKeys,
} from '../src/maintain/key-files.ts'
export { /** @deprecated */ signAndPublish as sign } from '../src/maintain/publish.ts'
