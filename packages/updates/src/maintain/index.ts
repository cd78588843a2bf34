/** Maintainer tools that create and sign the release repository. */
export { changeKeysPassphrase, makeKeys, openKeys } from './key-files.ts'
export { proposeRelease, proposeRoot, sign } from './publish.ts'
