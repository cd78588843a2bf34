export {
  /** @deprecated */ generateReleaseKeyFiles as makeKeys,
  /** @deprecated */ unlockReleaseKeys as openKeys,
} from './key-files.ts'
export { /** @deprecated */ signAndPublish as sign } from './publish.ts'
