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
/** @deprecated Use {@link PUBLISHED_REVOCATIONS_ENTRY_NAME}. */
export { PUBLISHED_REVOCATIONS_ENTRY_NAME as VOID_BOOK } from './owner-root/revocation-publisher.ts'
/** @deprecated Use {@link RevokedIdentityCategory}. */
export type { RevokedIdentityCategory as VoidTier } from './owner-root/revoked-identity-set.ts'
/** @deprecated Use {@link RevokedIdentities}. */
export type { RevokedIdentities as VoidIdentities } from './owner-root/revoked-identity-set.ts'
/** @deprecated Use {@link RevokedIdentityStoreComponents}. */
export type { RevokedIdentityStoreComponents as VoidMemoryComponents } from './owner-root/revoked-identity-store.ts'
/** @deprecated Use {@link createRevokedIdentityStore}. */
export { createRevokedIdentityStore as createVoidMemory } from './owner-root/revoked-identity-store.ts'
/** @deprecated Use {@link REVOKED_IDENTITY_ENTRY_NAMES}. */
export { REVOKED_IDENTITY_ENTRY_NAMES as VOID_MEMORY } from './owner-root/revoked-identity-store.ts'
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
/** @deprecated Use {@link deviceKeyFromSecret}. */
export { deviceKeyFromSecret as wrapUnderSecret } from './device-key/in-memory.ts'
/** @deprecated Use {@link computeKeyId}. */
export { computeKeyId as kidOf } from './hierarchy/documents.ts'
/** @deprecated Use {@link revokeKeysAfterRestore}. */
export { revokeKeysAfterRestore as restartChains } from './hierarchy/chain-store.ts'
/** @deprecated Use {@link RotatingKeyUse}. */
export type { RotatingKeyUse as ChainUse } from './hierarchy/uses.ts'
/** @deprecated Use {@link ROTATING_KEY_USES}. */
export { ROTATING_KEY_USES as CHAIN_USES } from './hierarchy/uses.ts'
/** @deprecated Use {@link FileChangeObserver}. */
export type { FileChangeObserver as FileRecord } from './key-store/key-store.ts'
/** @deprecated Use {@link encodePaperKey}. */
export { encodePaperKey as keyForPaper } from './owner-root/paper-key.ts'
/** @deprecated Use {@link decodePaperKey}. */
export { decodePaperKey as keyFromPaper } from './owner-root/paper-key.ts'
/** @deprecated Use {@link OwnerRootWithShares}. */
export type { OwnerRootWithShares as SplitRoot } from './owner-root/shares.ts'
/** @deprecated Use {@link RecoveredKey}. */
export type { RecoveredKey as CombinedRoot } from './owner-root/shares.ts'
/** @deprecated Use {@link AlertErrorCode}. */
export type { AlertErrorCode as AlertRefusal } from './paranoid/machine.ts'
/** @deprecated Use {@link ERROR_MESSAGE_TYPE}. */
export { ERROR_MESSAGE_TYPE as ERROR_TYPE } from './sealing/error-reply.ts'
/** @deprecated Use {@link EnvelopeOpener}. */
export type { EnvelopeOpener as Opener } from './sealing/opener.ts'
/** @deprecated Use {@link createEnvelopeOpener}. */
export { createEnvelopeOpener as createOpener } from './sealing/opener.ts'
/** @deprecated Use {@link EnvelopeOpenerComponents}. */
export type { EnvelopeOpenerComponents as OpenerComponents } from './sealing/opener.ts'
/** @deprecated Use {@link EncryptionLayers}. */
export type { EncryptionLayers as Layers } from './sealing/sealer.ts'
/** @deprecated Use {@link createSealedMesh}. */
export { createSealedMesh as sealedMesh } from './sessions/sealed-mesh.ts'
/** @deprecated Use {@link readDocumentSigner}. */
export { readDocumentSigner as signerOf } from './signed-document.ts'
/** @deprecated Use {@link EncryptionKeyUse}. */
export type { EncryptionKeyUse as SealingUse } from './hierarchy/uses.ts'
/** @deprecated Use {@link SigningKeyUse}. */
export type { SigningKeyUse as SigningUse } from './hierarchy/uses.ts'
/** @deprecated Use {@link verifyNodeOwnership}. */
export { verifyNodeOwnership as verifyCertifiedNode } from './owner-root/documents.ts'
/** @deprecated Use {@link recoverKeyFromShares}. */
export { recoverKeyFromShares as combineOwnerRoot } from './owner-root/shares.ts'
/** @deprecated Use {@link splitSeedIntoShares}. */
export { splitSeedIntoShares as splitSeed } from './owner-root/shares.ts'
/** @deprecated Use {@link encryptErrorReply}. */
export { encryptErrorReply as sealErrorReply } from './sealing/error-reply.ts'
/** @deprecated Use {@link createKeyTopicRules}. */
export { createKeyTopicRules as keyTopics } from './hierarchy/topic.ts'
/** @deprecated Use {@link SecretSharingOptions}. */
export type { SecretSharingOptions as ShareCount } from './owner-root/shares.ts'
/** @deprecated Use {@link AuthenticatedSender}. */
export type { AuthenticatedSender as AuthenticSender } from './sealing/opener.ts'
/** @deprecated Use {@link VerificationErrorCode}. */
export type { VerificationErrorCode as VerifyErrorCode } from './signed-document.ts'
/** @deprecated Use {@link MAX_WRAPPABLE_SECRET_BYTES}. */
export { MAX_WRAPPABLE_SECRET_BYTES as MAX_SECRET_BYTES } from './device-key/device-key.ts'
/** @deprecated Use {@link PassphraseDeviceKeyInit}. */
export type { PassphraseDeviceKeyInit as PassphraseInit } from './device-key/passphrase.ts'
/** @deprecated Use {@link PeerKeyCache}. */
export type { PeerKeyCache as PeerKeys } from './hierarchy/peer-keys.ts'
/** @deprecated Use {@link createPeerKeyCache}. */
export { createPeerKeyCache as createPeerKeys } from './hierarchy/peer-keys.ts'
/** @deprecated Use {@link RevocationRecordService}. */
export type { RevocationRecordService as RevocationRecords } from './hierarchy/revocation-records.ts'
/** @deprecated Use {@link RevocationRecordServiceComponents}. */
export type { RevocationRecordServiceComponents as RevocationRecordsComponents } from './hierarchy/revocation-records.ts'
/** @deprecated Use {@link createRevocationRecordService}. */
export { createRevocationRecordService as createRevocationRecords } from './hierarchy/revocation-records.ts'
/** @deprecated Use {@link ParanoidModeRules}. */
export type { ParanoidModeRules as ParanoidRules } from './paranoid/machine.ts'
/** @deprecated Use {@link OutgoingPlaintextMessage}. */
export type { OutgoingPlaintextMessage as Message } from './sealing/sealer.ts'
/** @deprecated Use {@link EnvelopeSealer}. */
export type { EnvelopeSealer as Sealer } from './sealing/sealer.ts'
/** @deprecated Use {@link EnvelopeSealerComponents}. */
export type { EnvelopeSealerComponents as SealerComponents } from './sealing/sealer.ts'
/** @deprecated Use {@link createEnvelopeSealer}. */
export { createEnvelopeSealer as createSealer } from './sealing/sealer.ts'
/** @deprecated Use {@link SessionService}. */
export type { SessionService as Sessions } from './sessions/sessions.ts'
/** @deprecated Use {@link SessionServiceComponents}. */
export type { SessionServiceComponents as SessionsComponents } from './sessions/sessions.ts'
/** @deprecated Use {@link SessionServiceInit}. */
export type { SessionServiceInit as SessionsInit } from './sessions/sessions.ts'
/** @deprecated Use {@link createSessionService}. */
export { createSessionService as createSessions } from './sessions/sessions.ts'
