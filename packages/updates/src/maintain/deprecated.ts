// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link signAndPublish}. */
export { signAndPublish as sign } from './publish.ts'
/** @deprecated Use {@link generateReleaseKeyFiles}. */
export { generateReleaseKeyFiles as makeKeys } from './key-files.ts'
/** @deprecated Use {@link unlockReleaseKeys}. */
export { unlockReleaseKeys as openKeys } from './key-files.ts'
