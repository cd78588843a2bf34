/** For maintainers: makes the folder that everybody's Askee reads. */
export { changeKeysPassphrase, makeKeys, openKeys } from './key-files.ts'
export { proposeRelease, proposeRoot, sign } from './publish.ts'
