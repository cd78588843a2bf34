/**
 * A node's keys: storage, rotation, distribution and revocation; end-to-end encrypted messages; and the project's
 * only signature verifier. Certificates are in `@askee/keys/authority`.
 */

export * from './device-key/index.ts'
export { eraseFile, readIfExists } from './files.ts'
export * from './hierarchy/index.ts'
export { createIdentity, type Identity, identityFromSeed } from './identity.ts'
export * from './key-store/index.ts'
export { isNodeId, nodeIdFromPublicKey, publicKeyFromNodeId } from './node-id.ts'
export * from './owner-root/index.ts'
export * from './paranoid/index.ts'
export * from './sealing/index.ts'
export * from './sessions/index.ts'
export * from './signed-document.ts'
export { decodeFirstLine } from './text-encoding.ts'
export { verifySignature } from './verify.ts'
