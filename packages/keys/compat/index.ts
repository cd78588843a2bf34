export { /** @deprecated */ decodeText as decodeTextFile } from '@askee/core/text'
export {
  /** @deprecated */ MAX_WRAPPABLE_SECRET_BYTES as MAX_SECRET_BYTES,
} from '../src/device-key/device-key.ts'
export { /** @deprecated */ deviceKeyFromSecret as wrapUnderSecret } from '../src/device-key/in-memory.ts'
export type {
  /** @deprecated */ PassphraseDeviceKeyInit as PassphraseInit,
} from '../src/device-key/passphrase.ts'
export { /** @deprecated */ revokeKeysAfterRestore as restartChains } from '../src/hierarchy/chain-store.ts'
export { /** @deprecated */ computeKeyId as kidOf } from '../src/hierarchy/documents.ts'
export {
  /** @deprecated */ createPeerKeyCache as createPeerKeys,
  /** @deprecated */ type PeerKeyCache as PeerKeys,
} from '../src/hierarchy/peer-keys.ts'
export {
  /** @deprecated */ createRevocationRecordService as createRevocationRecords,
  /** @deprecated */ type RevocationRecordService as RevocationRecords,
  /** @deprecated */ type RevocationRecordServiceComponents as RevocationRecordsComponents,
} from '../src/hierarchy/revocation-records.ts'
export { /** @deprecated */ KEY_TRANSITIONS as TRANSITIONS } from '../src/hierarchy/states.ts'
export { /** @deprecated */ createKeyTopicRules as keyTopics } from '../src/hierarchy/topic.ts'
export {
  /** @deprecated */ type EncryptionKeyUse as SealingUse,
  /** @deprecated */ ROTATING_KEY_USES as CHAIN_USES,
  /** @deprecated */ type RotatingKeyUse as ChainUse,
  /** @deprecated */ type SigningKeyUse as SigningUse,
} from '../src/hierarchy/uses.ts'
export type { /** @deprecated */ FileChangeObserver as FileRecord } from '../src/key-store/key-store.ts'
export {
  /** @deprecated */ type IdentityRevocation as IdentityVoid,
  /** @deprecated */ type IdentityRevocationReason as VoidReason,
  /** @deprecated */ signIdentityRevocation as signIdentityVoid,
  /** @deprecated */ verifyIdentityRevocation as verifyIdentityVoid,
  /** @deprecated */ verifyNodeOwnership as verifyCertifiedNode,
} from '../src/owner-root/documents.ts'
export {
  /** @deprecated */ decodePaperKey as keyFromPaper,
  /** @deprecated */ encodePaperKey as keyForPaper,
} from '../src/owner-root/paper-key.ts'
export {
  /** @deprecated */ createRevocationPublisher as createVoidBook,
  /** @deprecated */ PUBLISHED_REVOCATIONS_ENTRY_NAME as VOID_BOOK,
  /** @deprecated */ type RevocationPublisher as VoidBook,
  /** @deprecated */ type RevocationPublisherComponents as VoidBookComponents,
} from '../src/owner-root/revocation-publisher.ts'
export type {
  /** @deprecated */ RevokedIdentities as VoidIdentities,
  /** @deprecated */ RevokedIdentityCategory as VoidTier,
} from '../src/owner-root/revoked-identity-set.ts'
export {
  /** @deprecated */ createRevokedIdentityStore as createVoidMemory,
  /** @deprecated */ REVOKED_IDENTITY_ENTRY_NAMES as VOID_MEMORY,
  /** @deprecated */ type RevokedIdentityStoreComponents as VoidMemoryComponents,
} from '../src/owner-root/revoked-identity-store.ts'
export {
  /** @deprecated */ type OwnerRootWithShares as SplitRoot,
  /** @deprecated */ type RecoveredKey as CombinedRoot,
  /** @deprecated */ recoverKeyFromShares as combineOwnerRoot,
  /** @deprecated */ type SecretSharingOptions as ShareCount,
  /** @deprecated */ splitSeedIntoShares as splitSeed,
} from '../src/owner-root/shares.ts'
export type { /** @deprecated */ ParanoidAlert as Alert } from '../src/paranoid/alert.ts'
export type {
  /** @deprecated */ AlertErrorCode as AlertRefusal,
  /** @deprecated */ ParanoidModeRules as ParanoidRules,
} from '../src/paranoid/machine.ts'
export {
  /** @deprecated */ openSecureMessaging as openConversations,
  /** @deprecated */ type SecureMessaging as Conversations,
  /** @deprecated */ type SecureMessagingComponents as ConversationComponents,
} from '../src/paranoid/paranoid.ts'
export {
  /** @deprecated */ ERROR_MESSAGE_TYPE as ERROR_TYPE,
  /** @deprecated */ encryptErrorReply as sealErrorReply,
  /** @deprecated */ parseErrorReply as errorReplyIn,
} from '../src/sealing/error-reply.ts'
export {
  /** @deprecated */ type AuthenticatedSender as AuthenticSender,
  /** @deprecated */ createEnvelopeOpener as createOpener,
  /** @deprecated */ type EnvelopeOpener as Opener,
  /** @deprecated */ type EnvelopeOpenerComponents as OpenerComponents,
} from '../src/sealing/opener.ts'
export {
  /** @deprecated */ createEnvelopeSealer as createSealer,
  /** @deprecated */ type EncryptionLayers as Layers,
  /** @deprecated */ type EnvelopeSealer as Sealer,
  /** @deprecated */ type EnvelopeSealerComponents as SealerComponents,
  /** @deprecated */ type OutgoingPlaintextMessage as Message,
} from '../src/sealing/sealer.ts'
export {
  /** @deprecated */ type EncodingContext as FormedSession,
  /** @deprecated */ type EncodingSelector as ChooseForm,
  /** @deprecated */ type FrameMetadata as FramePlace,
  /** @deprecated */ type MessageEncoding as MessageForm,
  /** @deprecated */ PLAIN_ENCODING as PLAIN_FORM,
} from '../src/sessions/encoding.ts'
export { /** @deprecated */ createSealedMesh as sealedMesh } from '../src/sessions/sealed-mesh.ts'
export {
  /** @deprecated */ createSessionService as createSessions,
  /** @deprecated */ type SessionService as Sessions,
  /** @deprecated */ type SessionServiceComponents as SessionsComponents,
  /** @deprecated */ type SessionServiceInit as SessionsInit,
} from '../src/sessions/sessions.ts'
export {
  /** @deprecated */ readDocumentSigner as signerOf,
  /** @deprecated */ type VerificationErrorCode as VerifyErrorCode,
} from '../src/signed-document.ts'
