/** @deprecated Use {@link TrustAnchors}. */

/** @deprecated Use {@link LIST_LIFETIME}. */
/** @deprecated Use {@link NODE_REVOCATION_RETENTION}. */
export { LIST_LIFETIME as LIST_LIFE, NODE_REVOCATION_RETENTION as NODE_REVOCATION_LIFE } from './names.ts'
export type { TrustAnchors as Trust } from './verify.ts'
