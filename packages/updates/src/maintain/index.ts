/** Maintainer tools that create and sign the release repository. */

export * from '../../compat/maintain.ts'
export { changeKeysPassphrase, generateReleaseKeyFiles, unlockReleaseKeys } from './key-files.ts'
export { listReleaseExpiries, proposeRelease, proposeRoot, signAndPublish } from './publish.ts'
