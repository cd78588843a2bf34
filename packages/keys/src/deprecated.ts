/** @deprecated Use {@link IdentityRevocation}. */

/** @deprecated Use {@link KEY_TRANSITIONS}. */
export { KEY_TRANSITIONS as TRANSITIONS } from './hierarchy/states.ts'
export type {
  IdentityRevocation as IdentityVoid,
  IdentityRevocationReason as VoidReason,
} from './owner-root/documents.ts'
/** @deprecated Use {@link signIdentityRevocation}. */
/** @deprecated Use {@link verifyIdentityRevocation}. */
export {
  signIdentityRevocation as signIdentityVoid,
  verifyIdentityRevocation as verifyIdentityVoid,
} from './owner-root/documents.ts'
/** @deprecated Use {@link RevocationPublisher}. */
/** @deprecated Use {@link RevocationPublisherComponents}. */
export type {
  RevocationPublisher as VoidBook,
  RevocationPublisherComponents as VoidBookComponents,
} from './owner-root/revocation-publisher.ts'
/** @deprecated Use {@link createRevocationPublisher}. */
/** @deprecated Use {@link PUBLISHED_REVOCATIONS_SECRET}. */
export {
  createRevocationPublisher as createVoidBook,
  PUBLISHED_REVOCATIONS_SECRET as VOID_BOOK,
} from './owner-root/revocation-publisher.ts'
/** @deprecated Use {@link RevokedIdentities}. */
/** @deprecated Use {@link RevocationTier}. */
export type {
  RevocationTier as VoidTier,
  RevokedIdentities as VoidIdentities,
} from './owner-root/revoked-identity-set.ts'
/** @deprecated Use {@link RevokedIdentityStoreComponents}. */
export type { RevokedIdentityStoreComponents as VoidMemoryComponents } from './owner-root/revoked-identity-store.ts'
/** @deprecated Use {@link createRevokedIdentityStore}. */
/** @deprecated Use {@link REVOKED_IDENTITY_SECRETS}. */
export {
  createRevokedIdentityStore as createVoidMemory,
  REVOKED_IDENTITY_SECRETS as VOID_MEMORY,
} from './owner-root/revoked-identity-store.ts'
/** @deprecated Use {@link ParanoidAlert}. */
export type { ParanoidAlert as Alert } from './paranoid/alert.ts'
/** @deprecated Use {@link SecureMessaging}. */
/** @deprecated Use {@link SecureMessagingComponents}. */
export type {
  SecureMessaging as Conversations,
  SecureMessagingComponents as ConversationComponents,
} from './paranoid/paranoid.ts'
/** @deprecated Use {@link openSecureMessaging}. */
export { openSecureMessaging as openConversations } from './paranoid/paranoid.ts'
/** @deprecated Use {@link parseErrorReply}. */
export { parseErrorReply as errorReplyIn } from './sealing/error-reply.ts'
/** @deprecated Use {@link MessageEncoding}. */
/** @deprecated Use {@link EncodingSelector}. */
/** @deprecated Use {@link EncodingContext}. */
/** @deprecated Use {@link FrameMetadata}. */
export type {
  EncodingContext as FormedSession,
  EncodingSelector as ChooseForm,
  FrameMetadata as FramePlace,
  MessageEncoding as MessageForm,
} from './sessions/encoding.ts'
/** @deprecated Use {@link PLAIN_ENCODING}. */
export { PLAIN_ENCODING as PLAIN_FORM } from './sessions/encoding.ts'
