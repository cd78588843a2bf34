// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link AuditHealthView}. */
export type { AuditHealthView as AuditStandingView } from './api/audit.ts'
/** @deprecated Use {@link auditHealthSchema}. */
export { auditHealthSchema as auditStandingSchema } from './api/audit.ts'
/** @deprecated Use {@link LegalHoldView}. */
export type { LegalHoldView as HeldView } from './api/compliance.ts'
/** @deprecated Use {@link legalHoldSchema}. */
export { legalHoldSchema as heldSchema } from './api/compliance.ts'
/** @deprecated Use {@link OwnerRootView}. */
export type { OwnerRootView as RootTieView } from './api/keys.ts'
/** @deprecated Use {@link RevokedIdentityView}. */
export type { RevokedIdentityView as VoidedView } from './api/keys.ts'
/** @deprecated Use {@link identityRevocationSchema}. */
export { identityRevocationSchema as voidSchema } from './api/keys.ts'
/** @deprecated Use {@link ownerRootSchema}. */
export { ownerRootSchema as rootTieSchema } from './api/keys.ts'
/** @deprecated Use {@link revokedIdentitySchema}. */
export { revokedIdentitySchema as voidedSchema } from './api/keys.ts'
/** @deprecated Use {@link ownerRootRequestSchema}. */
export { ownerRootRequestSchema as keepRootSchema } from './api/keys.ts'
/** @deprecated Use {@link ContinentRequest}. */
export type { ContinentRequest as PlaceRequest } from './api/personality.ts'
/** @deprecated Use {@link FragmentExchangeRequest}. */
export type { FragmentExchangeRequest as ExchangeRequest } from './api/personality.ts'
/** @deprecated Use {@link continentSchema}. */
export { continentSchema as placeSchema } from './api/personality.ts'
/** @deprecated Use {@link fragmentExchangeSchema}. */
export { fragmentExchangeSchema as exchangeSchema } from './api/personality.ts'
/** @deprecated Use {@link backupHostingSchema}. */
export { backupHostingSchema as keepForSchema } from './api/recovery.ts'
/** @deprecated Use {@link backupTargetSchema}. */
export { backupTargetSchema as backupPlaceSchema } from './api/recovery.ts'
/** @deprecated Use {@link updateCheckSchema}. */
export { updateCheckSchema as updateLookSchema } from './api/updates.ts'
/** @deprecated Use {@link QuarterHourActivityView}. */
export type { QuarterHourActivityView as QuarterView } from './api/work.ts'
/** @deprecated Use {@link auditAcceptResponseSchema}. */
export { auditAcceptResponseSchema as auditAcceptedSchema } from './api/audit.ts'
/** @deprecated Use {@link purgeResultSchema}. */
export { purgeResultSchema as purgedSchema } from './api/compliance.ts'
/** @deprecated Use {@link PurgeResultView}. */
export type { PurgeResultView as PurgedView } from './api/compliance.ts'
/** @deprecated Use {@link erasureResultSchema}. */
export { erasureResultSchema as erasedSchema } from './api/compliance.ts'
/** @deprecated Use {@link ErasureResultView}. */
export type { ErasureResultView as ErasedView } from './api/compliance.ts'
/** @deprecated Use {@link auditSubjectRequestSchema}. */
export { auditSubjectRequestSchema as subjectRequestSchema } from './api/compliance.ts'
/** @deprecated Use {@link AuditSubjectRequest}. */
export type { AuditSubjectRequest as SubjectRequest } from './api/compliance.ts'
/** @deprecated Use {@link revocationResultSchema}. */
export { revocationResultSchema as revokedSchema } from './api/consents.ts'
/** @deprecated Use {@link RevocationResultView}. */
export type { RevocationResultView as RevokedView } from './api/consents.ts'
/** @deprecated Use {@link tokenVerdictSchema}. */
export { tokenVerdictSchema as verdictSchema } from './api/consents.ts'
/** @deprecated Use {@link TokenVerdictView}. */
export type { TokenVerdictView as VerdictView } from './api/consents.ts'
/** @deprecated Use {@link consentWithUsageSchema}. */
export { consentWithUsageSchema as consentInUseSchema } from './api/consents.ts'
/** @deprecated Use {@link ConsentWithUsageView}. */
export type { ConsentWithUsageView as ConsentInUseView } from './api/consents.ts'
/** @deprecated Use {@link domainLookupResultSchema}. */
export { domainLookupResultSchema as discoveredSchema } from './api/domains.ts'
/** @deprecated Use {@link DomainLookupResultView}. */
export type { DomainLookupResultView as DiscoveredView } from './api/domains.ts'
/** @deprecated Use {@link openedInvitationSchema}. */
export { openedInvitationSchema as joinedSchema } from './api/invitations.ts'
/** @deprecated Use {@link OpenedInvitationView}. */
export type { OpenedInvitationView as JoinedView } from './api/invitations.ts'
/** @deprecated Use {@link ParanoidModeView}. */
export type { ParanoidModeView as ParanoidView } from './api/keys.ts'
/** @deprecated Use {@link paranoidModeSchema}. */
export { paranoidModeSchema as paranoidSchema } from './api/keys.ts'
/** @deprecated Use {@link loginUrlRequestSchema}. */
export { loginUrlRequestSchema as windowSchema } from './api/node.ts'
/** @deprecated Use {@link AuditPageQuery}. */
export type { AuditPageQuery as AuditPage } from './api/audit.ts'
/** @deprecated Use {@link auditPageQuerySchema}. */
export { auditPageQuerySchema as auditPageSchema } from './api/audit.ts'
/** @deprecated Use {@link MAX_AUDIT_PAGE_ENTRIES}. */
export { MAX_AUDIT_PAGE_ENTRIES as MAX_AUDIT_PAGE } from './api/audit.ts'
/** @deprecated Use {@link acceptAuditStateSchema}. */
export { acceptAuditStateSchema as auditAcceptSchema } from './api/audit.ts'
/** @deprecated Use {@link submitCampaignSchema}. */
export { submitCampaignSchema as submitSchema } from './api/campaigns.ts'
/** @deprecated Use {@link cancelCampaignSchema}. */
export { cancelCampaignSchema as cancelSchema } from './api/campaigns.ts'
/** @deprecated Use {@link VolunteerCountsView}. */
export type { VolunteerCountsView as VolunteersView } from './api/campaigns.ts'
/** @deprecated Use {@link releaseLegalHoldSchema}. */
export { releaseLegalHoldSchema as releaseRequestSchema } from './api/compliance.ts'
/** @deprecated Use {@link ReleaseLegalHoldRequest}. */
export type { ReleaseLegalHoldRequest as ReleaseRequest } from './api/compliance.ts'
/** @deprecated Use {@link verifyTokenRequestSchema}. */
export { verifyTokenRequestSchema as verifySchema } from './api/consents.ts'
/** @deprecated Use {@link VerifyTokenRequest}. */
export type { VerifyTokenRequest as VerifyRequest } from './api/consents.ts'
/** @deprecated Use {@link termDifferenceSchema}. */
export { termDifferenceSchema as differenceSchema } from './api/consents.ts'
/** @deprecated Use {@link domainLookupRequestSchema}. */
export { domainLookupRequestSchema as discoverSchema } from './api/domains.ts'
/** @deprecated Use {@link NodeTrustView}. */
export type { NodeTrustView as TrustedNodeView } from './api/trust.ts'
/** @deprecated Use {@link KEY_CHAIN_PURPOSES}. */
export { KEY_CHAIN_PURPOSES as KEY_CHAIN_USES } from './api/keys.ts'
/** @deprecated Use {@link emergencyKeyRotationSchema}. */
export { emergencyKeyRotationSchema as keyEmergencySchema } from './api/keys.ts'
/** @deprecated Use {@link auditVerifyRequestSchema}. */
export { auditVerifyRequestSchema as auditVerifySchema } from './api/audit.ts'
/** @deprecated Use {@link programUploadQuerySchema}. */
export { programUploadQuerySchema as prepareProgramSchema } from './api/campaigns.ts'
/** @deprecated Use {@link resultStreamLineSchema}. */
export { resultStreamLineSchema as resultSchema } from './api/campaigns.ts'
/** @deprecated Use {@link auditReceiptSchema}. */
export { auditReceiptSchema as receiptSchema } from './api/compliance.ts'
/** @deprecated Use {@link AuditReceiptView}. */
export type { AuditReceiptView as ReceiptView } from './api/compliance.ts'
/** @deprecated Use {@link contentRemovalsSchema}. */
export { contentRemovalsSchema as removalsSchema } from './api/compliance.ts'
/** @deprecated Use {@link grantRequestSchema}. */
export { grantRequestSchema as grantSchema } from './api/consents.ts'
/** @deprecated Use {@link volunteerChoicesSchema}. */
export { volunteerChoicesSchema as choicesSchema } from './api/consents.ts'
/** @deprecated Use {@link reasonRequestSchema}. */
export { reasonRequestSchema as reasonSchema } from './api/consents.ts'
/** @deprecated Use {@link consentPreviewSchema}. */
export { consentPreviewSchema as reviewSchema } from './api/consents.ts'
/** @deprecated Use {@link ConsentPreviewView}. */
export type { ConsentPreviewView as ReviewView } from './api/consents.ts'
/** @deprecated Use {@link consentHistoryEntrySchema}. */
export { consentHistoryEntrySchema as historyEntrySchema } from './api/consents.ts'
/** @deprecated Use {@link domainListingRequestSchema}. */
export { domainListingRequestSchema as announceSchema } from './api/domains.ts'
/** @deprecated Use {@link DomainListingRequest}. */
export type { DomainListingRequest as AnnounceRequest } from './api/domains.ts'
/** @deprecated Use {@link domainListingSchema}. */
export { domainListingSchema as announcementSchema } from './api/domains.ts'
/** @deprecated Use {@link DomainListingView}. */
export type { DomainListingView as AnnouncementView } from './api/domains.ts'
/** @deprecated Use {@link invitationRequestSchema}. */
export { invitationRequestSchema as inviteSchema } from './api/invitations.ts'
/** @deprecated Use {@link joinRequestSchema}. */
export { joinRequestSchema as joinSchema } from './api/invitations.ts'
/** @deprecated Use {@link paranoidModeRequestSchema}. */
export { paranoidModeRequestSchema as paranoidRequestSchema } from './api/keys.ts'
/** @deprecated Use {@link ParanoidModeRequest}. */
export type { ParanoidModeRequest as ParanoidRequest } from './api/keys.ts'
/** @deprecated Use {@link rootAdoptionRequestSchema}. */
export { rootAdoptionRequestSchema as adoptRootSchema } from './api/keys.ts'
/** @deprecated Use {@link KeyChainPurpose}. */
export type { KeyChainPurpose as KeyChainUse } from './api/keys.ts'
/** @deprecated Use {@link personalitySplitRequestSchema}. */
export { personalitySplitRequestSchema as splitPersonalitySchema } from './api/personality.ts'
/** @deprecated Use {@link workStateSchema}. */
export { workStateSchema as stateSchema } from './api/work.ts'
/** @deprecated Use {@link pauseRequestSchema}. */
export { pauseRequestSchema as pauseSchema } from './api/work.ts'
/** @deprecated Use {@link updateStatusSchema}. */
export { updateStatusSchema as updateViewSchema } from './api/updates.ts'
