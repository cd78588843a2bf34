/** Maintainer tools that create and sign the release repository. */

export { changeKeysPassphrase, generateReleaseKeyFiles, unlockReleaseKeys } from './key-files.ts'
export { listReleaseExpiries, proposeRelease, proposeRoot, signAndPublish } from './publish.ts'
