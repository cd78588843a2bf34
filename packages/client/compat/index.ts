export {
  /** @deprecated */ type AuditAcceptResponseView as AuditAcceptedView,
  /** @deprecated */ type AuditHealthView as AuditStandingView,
  /** @deprecated */ type AuditPageQuery as AuditPage,
  /** @deprecated */ auditAcceptRequestSchema as auditAcceptSchema,
  /** @deprecated */ auditAcceptResponseSchema as auditAcceptedSchema,
  /** @deprecated */ auditExportRequestSchema as auditExportSchema,
  /** @deprecated */ auditHealthSchema as auditStandingSchema,
  /** @deprecated */ auditPageQuerySchema as auditPageSchema,
  /** @deprecated */ auditVerifyRequestSchema as auditVerifySchema,
  /** @deprecated */ MAX_AUDIT_PAGE_ENTRIES as MAX_AUDIT_PAGE,
} from '../src/api/audit.ts'
export {
  /** @deprecated */ type CampaignSubmission as SubmitRequest,
  /** @deprecated */ campaignCancellationSchema as cancelSchema,
  /** @deprecated */ campaignSubmissionSchema as submitSchema,
  /** @deprecated */ programUploadQuerySchema as prepareProgramSchema,
  /** @deprecated */ type ResultStreamLineView as ResultView,
  /** @deprecated */ resultStreamLineSchema as resultSchema,
  /** @deprecated */ taskResourcesSchema as resourcesSchema,
} from '../src/api/campaigns.ts'
export {
  /** @deprecated */ hexDigestSchema as digest,
  /** @deprecated */ problemDetailsSchema as problemSchema,
} from '../src/api/common.ts'
export {
  /** @deprecated */ type AuditReceiptView as ReceiptView,
  /** @deprecated */ type AuditSubjectRequest as SubjectRequest,
  /** @deprecated */ auditReceiptSchema as receiptSchema,
  /** @deprecated */ auditSubjectRequestSchema as subjectRequestSchema,
  /** @deprecated */ type ComplianceReportView as ComplianceView,
  /** @deprecated */ type ContentRemovalsView as RemovalsView,
  /** @deprecated */ complianceReportSchema as complianceSchema,
  /** @deprecated */ contentRemovalsSchema as removalsSchema,
  /** @deprecated */ type ErasureResultView as ErasedView,
  /** @deprecated */ erasureResultSchema as erasedSchema,
  /** @deprecated */ type LegalHoldReleaseRequest as ReleaseRequest,
  /** @deprecated */ type LegalHoldView as HeldView,
  /** @deprecated */ legalHoldReleaseSchema as releaseRequestSchema,
  /** @deprecated */ legalHoldSchema as heldSchema,
  /** @deprecated */ type PurgeResultView as PurgedView,
  /** @deprecated */ purgeResultSchema as purgedSchema,
} from '../src/api/compliance.ts'
export {
  /** @deprecated */ type ConsentGrantRequest as GrantRequest,
  /** @deprecated */ type ConsentHistoryEntryView as HistoryEntryView,
  /** @deprecated */ type ConsentPreviewView as ReviewView,
  /** @deprecated */ type ConsentTermsRequest as TermsRequest,
  /** @deprecated */ type ConsentWithUsageView as ConsentInUseView,
  /** @deprecated */ consentGrantRequestSchema as grantSchema,
  /** @deprecated */ consentHistoryEntrySchema as historyEntrySchema,
  /** @deprecated */ consentPreviewSchema as reviewSchema,
  /** @deprecated */ consentTermsSchema as termsSchema,
  /** @deprecated */ consentWithUsageSchema as consentInUseSchema,
  /** @deprecated */ type ParsedConsentTerms as Terms,
  /** @deprecated */ type RevocationResultView as RevokedView,
  /** @deprecated */ requestWithReasonSchema as reasonSchema,
  /** @deprecated */ revocationResultSchema as revokedSchema,
  /** @deprecated */ type TokenVerdictView as VerdictView,
  /** @deprecated */ type TokenVerificationRequest as VerifyRequest,
  /** @deprecated */ termDifferenceSchema as differenceSchema,
  /** @deprecated */ tokenVerdictSchema as verdictSchema,
  /** @deprecated */ tokenVerificationRequestSchema as verifySchema,
  /** @deprecated */ type VolunteerChoices as Choices,
  /** @deprecated */ volunteerChoicesSchema as choicesSchema,
} from '../src/api/consents.ts'
export {
  /** @deprecated */ type DomainListingRequest as AnnounceRequest,
  /** @deprecated */ type DomainListingView as AnnouncementView,
  /** @deprecated */ type DomainLookupResultView as DiscoveredView,
  /** @deprecated */ domainListingRequestSchema as announceSchema,
  /** @deprecated */ domainListingSchema as announcementSchema,
  /** @deprecated */ domainLookupRequestSchema as discoverSchema,
  /** @deprecated */ domainLookupResultSchema as discoveredSchema,
} from '../src/api/domains.ts'
export {
  /** @deprecated */ type InvitationRequest as InviteRequest,
  /** @deprecated */ invitationRequestSchema as inviteSchema,
  /** @deprecated */ joinRequestSchema as joinSchema,
  /** @deprecated */ type OpenedInvitationView as JoinedView,
  /** @deprecated */ openedInvitationSchema as joinedSchema,
} from '../src/api/invitations.ts'
export {
  /** @deprecated */ type EmergencyKeyRotationRequest as KeyEmergencyRequest,
  /** @deprecated */ emergencyKeyRotationSchema as keyEmergencySchema,
  /** @deprecated */ identityRevocationSchema as voidSchema,
  /** @deprecated */ KEY_CHAIN_PURPOSES as KEY_CHAIN_USES,
  /** @deprecated */ type KeyChainPurpose as KeyChainUse,
  /** @deprecated */ type KeyRotationRequest as RotateKeysRequest,
  /** @deprecated */ keyRotationRequestSchema as rotateKeysSchema,
  /** @deprecated */ type OwnerRootView as RootTieView,
  /** @deprecated */ ownerRootRequestSchema as keepRootSchema,
  /** @deprecated */ ownerRootSchema as rootTieSchema,
  /** @deprecated */ type ParanoidModeRequest as ParanoidRequest,
  /** @deprecated */ type ParanoidModeView as ParanoidView,
  /** @deprecated */ paranoidModeRequestSchema as paranoidRequestSchema,
  /** @deprecated */ paranoidModeSchema as paranoidSchema,
  /** @deprecated */ type RevokedIdentityView as VoidedView,
  /** @deprecated */ revokedIdentitySchema as voidedSchema,
  /** @deprecated */ rootAdoptionRequestSchema as adoptRootSchema,
} from '../src/api/keys.ts'
export {
  /** @deprecated */ loginUrlRequestSchema as windowSchema,
  /** @deprecated */ type NodeStatusView as StatusView,
} from '../src/api/node.ts'
export {
  /** @deprecated */ type ContinentSettingRequest as PlaceRequest,
  /** @deprecated */ continentSettingSchema as placeSchema,
  /** @deprecated */ type FragmentExchangeSettingRequest as ExchangeRequest,
  /** @deprecated */ fragmentExchangeSchema as exchangeSchema,
  /** @deprecated */ type PersonalitySplitRequest as SplitPersonalityRequest,
  /** @deprecated */ personalitySplitRequestSchema as splitPersonalitySchema,
} from '../src/api/personality.ts'
export type { /** @deprecated */ VolunteerCountsView as VolunteersView } from '../src/api/queue.ts'
export {
  /** @deprecated */ backupHostingSchema as keepForSchema,
  /** @deprecated */ backupTargetSchema as backupPlaceSchema,
  /** @deprecated */ type RecoveryStatusView as RecoveryView,
  /** @deprecated */ recoveryStatusSchema as recoverySchema,
  /** @deprecated */ standbySettingsSchema as standbySchema,
} from '../src/api/recovery.ts'
export type {
  /** @deprecated */ NodeTrustView as TrustedNodeView,
  /** @deprecated */ TrustZoneView as ZoneView,
} from '../src/api/trust.ts'
export {
  /** @deprecated */ type UpdateStatusView as UpdateView,
  /** @deprecated */ updateCheckSettingSchema as updateLookSchema,
  /** @deprecated */ updateStatusSchema as updateViewSchema,
} from '../src/api/updates.ts'
export {
  /** @deprecated */ pauseRequestSchema as pauseSchema,
  /** @deprecated */ type QuarterHourActivityView as QuarterView,
  /** @deprecated */ runAnywayRequestSchema as runAnywaySchema,
  /** @deprecated */ type WorkStateView as StateView,
  /** @deprecated */ workStateSchema as stateSchema,
} from '../src/api/work.ts'
