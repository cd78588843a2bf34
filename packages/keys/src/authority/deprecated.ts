// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link LIST_LIFETIME}. */
export { LIST_LIFETIME as LIST_LIFE } from './constants.ts'
/** @deprecated Use {@link NODE_REVOCATION_RETENTION}. */
export { NODE_REVOCATION_RETENTION as NODE_REVOCATION_LIFE } from './constants.ts'
/** @deprecated Use {@link TrustAnchors}. */
export type { TrustAnchors as Trust } from './verify.ts'
