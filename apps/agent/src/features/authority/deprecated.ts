// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link verifyIssuedCertificate}. */
export { verifyIssuedCertificate as verifyIssued } from '@askee/authority'
/** @deprecated Use {@link UnlockedAuthority}. */
export type { UnlockedAuthority as OpenAuthority } from '@askee/authority'
