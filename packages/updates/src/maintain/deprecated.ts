// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link signAndPublish}. */
export { signAndPublish as sign } from './publish.ts'
