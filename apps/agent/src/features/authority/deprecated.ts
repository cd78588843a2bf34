// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link verifyIssuedCertificate}. */
export { verifyIssuedCertificate as verifyIssued } from '@askee/authority'
