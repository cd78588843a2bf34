// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link KEY_TRANSITIONS}. */
export { KEY_TRANSITIONS as TRANSITIONS } from './hierarchy/states.ts'
/** @deprecated Use {@link IdentityRevocation}. */
export type { IdentityRevocation as IdentityVoid } from './owner-root/documents.ts'
/** @deprecated Use {@link IdentityRevocationReason}. */
export type { IdentityRevocationReason as VoidReason } from './owner-root/documents.ts'
/** @deprecated Use {@link signIdentityRevocation}. */
export { signIdentityRevocation as signIdentityVoid } from './owner-root/documents.ts'
/** @deprecated Use {@link verifyIdentityRevocation}. */
export { verifyIdentityRevocation as verifyIdentityVoid } from './owner-root/documents.ts'
/** @deprecated Use {@link RevocationPublisher}. */
export type { RevocationPublisher as VoidBook } from './owner-root/revocation-publisher.ts'
/** @deprecated Use {@link RevocationPublisherComponents}. */
export type { RevocationPublisherComponents as VoidBookComponents } from './owner-root/revocation-publisher.ts'
/** @deprecated Use {@link createRevocationPublisher}. */
export { createRevocationPublisher as createVoidBook } from './owner-root/revocation-publisher.ts'
/** @deprecated Use {@link PUBLISHED_REVOCATIONS_SECRET}. */
export { PUBLISHED_REVOCATIONS_SECRET as VOID_BOOK } from './owner-root/revocation-publisher.ts'
/** @deprecated Use {@link RevocationTier}. */
export type { RevocationTier as VoidTier } from './owner-root/revoked-identity-set.ts'
/** @deprecated Use {@link RevokedIdentities}. */
export type { RevokedIdentities as VoidIdentities } from './owner-root/revoked-identity-set.ts'
/** @deprecated Use {@link RevokedIdentityStoreComponents}. */
export type { RevokedIdentityStoreComponents as VoidMemoryComponents } from './owner-root/revoked-identity-store.ts'
/** @deprecated Use {@link createRevokedIdentityStore}. */
export { createRevokedIdentityStore as createVoidMemory } from './owner-root/revoked-identity-store.ts'
/** @deprecated Use {@link REVOKED_IDENTITY_SECRETS}. */
export { REVOKED_IDENTITY_SECRETS as VOID_MEMORY } from './owner-root/revoked-identity-store.ts'
/** @deprecated Use {@link ParanoidAlert}. */
export type { ParanoidAlert as Alert } from './paranoid/alert.ts'
/** @deprecated Use {@link SecureMessaging}. */
export type { SecureMessaging as Conversations } from './paranoid/paranoid.ts'
/** @deprecated Use {@link SecureMessagingComponents}. */
export type { SecureMessagingComponents as ConversationComponents } from './paranoid/paranoid.ts'
/** @deprecated Use {@link openSecureMessaging}. */
export { openSecureMessaging as openConversations } from './paranoid/paranoid.ts'
/** @deprecated Use {@link parseErrorReply}. */
export { parseErrorReply as errorReplyIn } from './sealing/error-reply.ts'
/** @deprecated Use {@link EncodingContext}. */
export type { EncodingContext as FormedSession } from './sessions/encoding.ts'
/** @deprecated Use {@link EncodingSelector}. */
export type { EncodingSelector as ChooseForm } from './sessions/encoding.ts'
/** @deprecated Use {@link FrameMetadata}. */
export type { FrameMetadata as FramePlace } from './sessions/encoding.ts'
/** @deprecated Use {@link MessageEncoding}. */
export type { MessageEncoding as MessageForm } from './sessions/encoding.ts'
/** @deprecated Use {@link PLAIN_ENCODING}. */
export { PLAIN_ENCODING as PLAIN_FORM } from './sessions/encoding.ts'
