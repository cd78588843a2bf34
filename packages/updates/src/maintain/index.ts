/** Maintainer tools that create and sign the release repository. */
export { changeKeysPassphrase, makeKeys, openKeys } from './key-files.ts'
export { proposeRelease, proposeRoot, signAndPublish } from './publish.ts'
export * from './deprecated.ts'
