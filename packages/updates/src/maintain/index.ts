/** Maintainer tools that create and sign the release repository. */

export * from './deprecated.ts'
export { changeKeysPassphrase, makeKeys, openKeys } from './key-files.ts'
export { proposeRelease, proposeRoot, signAndPublish } from './publish.ts'
