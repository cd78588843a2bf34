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
/** @deprecated Use {@link ContinentSettingRequest}. */
export type { ContinentSettingRequest as PlaceRequest } from './api/personality.ts'
/** @deprecated Use {@link FragmentExchangeSettingRequest}. */
export type { FragmentExchangeSettingRequest as ExchangeRequest } from './api/personality.ts'
/** @deprecated Use {@link continentSettingSchema}. */
export { continentSettingSchema as placeSchema } from './api/personality.ts'
/** @deprecated Use {@link fragmentExchangeSchema}. */
export { fragmentExchangeSchema as exchangeSchema } from './api/personality.ts'
/** @deprecated Use {@link backupHostingSchema}. */
export { backupHostingSchema as keepForSchema } from './api/recovery.ts'
/** @deprecated Use {@link backupTargetSchema}. */
export { backupTargetSchema as backupPlaceSchema } from './api/recovery.ts'
/** @deprecated Use {@link updateCheckSettingSchema}. */
export { updateCheckSettingSchema as updateLookSchema } from './api/updates.ts'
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
/** @deprecated Use {@link auditAcceptRequestSchema}. */
export { auditAcceptRequestSchema as auditAcceptSchema } from './api/audit.ts'
/** @deprecated Use {@link campaignSubmissionSchema}. */
export { campaignSubmissionSchema as submitSchema } from './api/campaigns.ts'
/** @deprecated Use {@link campaignCancellationSchema}. */
export { campaignCancellationSchema as cancelSchema } from './api/campaigns.ts'
/** @deprecated Use {@link VolunteerCountsView}. */
export type { VolunteerCountsView as VolunteersView } from './api/campaigns.ts'
/** @deprecated Use {@link legalHoldReleaseSchema}. */
export { legalHoldReleaseSchema as releaseRequestSchema } from './api/compliance.ts'
/** @deprecated Use {@link LegalHoldReleaseRequest}. */
export type { LegalHoldReleaseRequest as ReleaseRequest } from './api/compliance.ts'
/** @deprecated Use {@link tokenVerificationRequestSchema}. */
export { tokenVerificationRequestSchema as verifySchema } from './api/consents.ts'
/** @deprecated Use {@link TokenVerificationRequest}. */
export type { TokenVerificationRequest as VerifyRequest } from './api/consents.ts'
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
/** @deprecated Use {@link consentGrantRequestSchema}. */
export { consentGrantRequestSchema as grantSchema } from './api/consents.ts'
/** @deprecated Use {@link volunteerChoicesSchema}. */
export { volunteerChoicesSchema as choicesSchema } from './api/consents.ts'
/** @deprecated Use {@link requestWithReasonSchema}. */
export { requestWithReasonSchema as reasonSchema } from './api/consents.ts'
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
/** @deprecated Use {@link AuditAcceptResponseView}. */
export type { AuditAcceptResponseView as AuditAcceptedView } from './api/audit.ts'
/** @deprecated Use {@link auditExportRequestSchema}. */
export { auditExportRequestSchema as auditExportSchema } from './api/audit.ts'
/** @deprecated Use {@link taskResourcesSchema}. */
export { taskResourcesSchema as resourcesSchema } from './api/campaigns.ts'
/** @deprecated Use {@link CampaignSubmission}. */
export type { CampaignSubmission as SubmitRequest } from './api/campaigns.ts'
/** @deprecated Use {@link ResultStreamLineView}. */
export type { ResultStreamLineView as ResultView } from './api/campaigns.ts'
/** @deprecated Use {@link hexDigestSchema}. */
export { hexDigestSchema as digest } from './api/common.ts'
/** @deprecated Use {@link problemDetailsSchema}. */
export { problemDetailsSchema as problemSchema } from './api/common.ts'
/** @deprecated Use {@link complianceReportSchema}. */
export { complianceReportSchema as complianceSchema } from './api/compliance.ts'
/** @deprecated Use {@link ComplianceReportView}. */
export type { ComplianceReportView as ComplianceView } from './api/compliance.ts'
/** @deprecated Use {@link ContentRemovalsView}. */
export type { ContentRemovalsView as RemovalsView } from './api/compliance.ts'
/** @deprecated Use {@link consentTermsSchema}. */
export { consentTermsSchema as termsSchema } from './api/consents.ts'
/** @deprecated Use {@link ConsentTermsRequest}. */
export type { ConsentTermsRequest as TermsRequest } from './api/consents.ts'
/** @deprecated Use {@link ParsedConsentTerms}. */
export type { ParsedConsentTerms as Terms } from './api/consents.ts'
/** @deprecated Use {@link ConsentGrantRequest}. */
export type { ConsentGrantRequest as GrantRequest } from './api/consents.ts'
/** @deprecated Use {@link VolunteerChoices}. */
export type { VolunteerChoices as Choices } from './api/consents.ts'
/** @deprecated Use {@link ConsentHistoryEntryView}. */
export type { ConsentHistoryEntryView as HistoryEntryView } from './api/consents.ts'
/** @deprecated Use {@link InvitationRequest}. */
export type { InvitationRequest as InviteRequest } from './api/invitations.ts'
/** @deprecated Use {@link keyRotationRequestSchema}. */
export { keyRotationRequestSchema as rotateKeysSchema } from './api/keys.ts'
/** @deprecated Use {@link KeyRotationRequest}. */
export type { KeyRotationRequest as RotateKeysRequest } from './api/keys.ts'
/** @deprecated Use {@link EmergencyKeyRotationRequest}. */
export type { EmergencyKeyRotationRequest as KeyEmergencyRequest } from './api/keys.ts'
/** @deprecated Use {@link NodeStatusView}. */
export type { NodeStatusView as StatusView } from './api/node.ts'
/** @deprecated Use {@link PersonalitySplitRequest}. */
export type { PersonalitySplitRequest as SplitPersonalityRequest } from './api/personality.ts'
/** @deprecated Use {@link recoveryStatusSchema}. */
export { recoveryStatusSchema as recoverySchema } from './api/recovery.ts'
/** @deprecated Use {@link RecoveryStatusView}. */
export type { RecoveryStatusView as RecoveryView } from './api/recovery.ts'
/** @deprecated Use {@link standbySettingsSchema}. */
export { standbySettingsSchema as standbySchema } from './api/recovery.ts'
/** @deprecated Use {@link TrustZoneView}. */
export type { TrustZoneView as ZoneView } from './api/trust.ts'
/** @deprecated Use {@link UpdateStatusView}. */
export type { UpdateStatusView as UpdateView } from './api/updates.ts'
/** @deprecated Use {@link WorkStateView}. */
export type { WorkStateView as StateView } from './api/work.ts'
/** @deprecated Use {@link runAnywayRequestSchema}. */
export { runAnywayRequestSchema as runAnywaySchema } from './api/work.ts'
