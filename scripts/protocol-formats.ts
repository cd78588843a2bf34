/** The requests and signed documents that scripts/protocol-reference.ts describes, each with its schemas and limits. */
import type { ProtocolLimits } from '@askee/core'
import { z } from 'zod'
import { SUSPICION_LIMITS, suspicionSchema } from '../apps/agent/src/features/alarms/suspicion-protocol.ts'
import {
  CONSENT_PERIOD_LIMITS,
  consentPeriodSchema,
} from '../apps/agent/src/features/consents/period-protocol.ts'
import { FRAUD_PROOF_LIMITS } from '../apps/agent/src/features/trust/proof-publisher.ts'
import * as logStart from '../packages/audit/src/own/log-start-record.ts'
import * as seals from '../packages/audit/src/own/seals.ts'
import * as growth from '../packages/audit/src/witness/claim.ts'
import { evidenceSchema } from '../packages/audit/src/witness/evidence.ts'
import * as witness from '../packages/audit/src/witness/protocol.ts'
import * as admission from '../packages/compute-protocol/src/admission.ts'
import * as status from '../packages/compute-protocol/src/campaign-status.ts'
import * as claims from '../packages/compute-protocol/src/claims.ts'
import * as fraud from '../packages/compute-protocol/src/disputes/proof.ts'
import * as results from '../packages/compute-protocol/src/documents.ts'
import * as image from '../packages/compute-protocol/src/image-sources.ts'
import * as manifest from '../packages/compute-protocol/src/manifest.ts'
import * as m from '../packages/compute-protocol/src/messages.ts'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '../packages/compute-protocol/src/names.ts'
import * as trace from '../packages/compute-protocol/src/trace.ts'
import * as consent from '../packages/consent/src/revocation/topic.ts'
import { MAX_RECORD_BYTES } from '../packages/core/src/ports/mesh.ts'
import { deliverySchema } from '../packages/discovery/src/inbox/delivery.ts'
import { INBOX_LIMITS } from '../packages/discovery/src/inbox/inbox.ts'
import * as readiness from '../packages/discovery/src/inbox/signal.ts'
import {
  INVITATION_PROTOCOL_LIMITS,
  WITHDRAWN_PROTOCOL_LIMITS,
} from '../packages/discovery/src/invitations.ts'
import * as pairing from '../packages/discovery/src/pairing.ts'
import * as authority from '../packages/keys/src/authority/authority.ts'
import * as keys from '../packages/keys/src/hierarchy/documents.ts'
import { KEY_DOCUMENTS_LIMITS, keyDocumentsSchema } from '../packages/keys/src/hierarchy/exchange.ts'
import * as root from '../packages/keys/src/owner-root/documents.ts'
import * as checkpoint from '../packages/keys/src/sessions/checkpoint.ts'
import * as sessions from '../packages/keys/src/sessions/sessions.ts'
import { PIECE_PROTOCOL_LIMITS } from '../packages/network/src/blocks/piece-protocol.ts'
import { CONNECTION_PROTOCOL_LIMITS } from '../packages/network/src/connections/protocols.ts'
import { PORT_LIMITS } from '../packages/network/src/partners/port-protocol.ts'
import { PATH_LIMITS } from '../packages/network/src/reach/path-diagnosis.ts'
import * as records from '../packages/network/src/records/codec.ts'
import * as announcement from '../packages/personality/src/announcement.ts'
import * as fragment from '../packages/personality/src/fragments/document.ts'
import * as lasting from '../packages/personality/src/fragments/lasting/document.ts'
import { FETCH_LIMITS, STORE_LIMITS } from '../packages/personality/src/fragments/lasting/protocol.ts'
import * as fragments from '../packages/personality/src/fragments/protocol.ts'
import * as greeting from '../packages/personality/src/greeting.ts'
import * as replacement from '../packages/personality/src/lasting/replacement.ts'
import * as credit from '../packages/projects/src/credit-protocol.ts'
import * as project from '../packages/projects/src/protocol.ts'
import * as backups from '../packages/recovery/src/protocol.ts'
import * as notices from '../packages/trust/src/notices/exchange.ts'
import * as issuerNames from '../packages/trust/src/notices/issuer-names.ts'
import * as notice from '../packages/trust/src/notices/notice.ts'
import * as proofs from '../packages/trust/src/proofs/exchange.ts'
import * as proof from '../packages/trust/src/proofs/proof.ts'
import * as reportExchange from '../packages/trust/src/reports/exchange.ts'
import * as report from '../packages/trust/src/reports/report.ts'

/** The schema of a dag-cbor body, or a description of a body in another form. */
export type Body = z.ZodType | string
export type RequestFormat = readonly [name: string, limits: ProtocolLimits, request: Body, answer: Body]
export type DocumentFormat = readonly [name: string, signer: string, maxBytes: number, fields: z.ZodType]

const EMPTY_MAP = z.strictObject({})
const NOTHING = 'no bytes'
const TERMS_PREFIX = "the first 16 bytes of the consent manifest's SHA-256"

function compute(key: keyof typeof COMPUTE_PROTOCOL_IDS, request: Body, answer: Body): RequestFormat {
  return [COMPUTE_PROTOCOL_IDS[key].replace('/askee/', ''), PROTOCOL_LIMITS[key], request, answer]
}

/** The requests, by the name of their table in docs/reference/protocol/requests.md. */
export const REQUESTS: Readonly<Record<string, readonly RequestFormat[]>> = {
  campaigns: [
    compute('applyForStanding', admission.applicationSchema, admission.applicationResponseSchema),
    compute('admissionNotice', admission.admissionNoticeSchema, EMPTY_MAP),
  ],
  offers: [
    compute('offer', m.offerSchema, m.offerResponseSchema),
    compute('paused', m.pausedNoticeSchema, EMPTY_MAP),
    compute('claims', m.softwareClaimsRequestSchema, 'signed claims'),
  ],
  assignments: [
    compute('assign', m.assignmentMessageSchema, m.assignmentResponseSchema),
    compute('resumeAssign', m.agreedCheckpointAssignmentSchema, m.assignmentResponseSchema),
    compute('recall', m.recallRequestSchema, EMPTY_MAP),
  ],
  heartbeats: [
    compute('heartbeat', m.heartbeatSchema, m.leasesToDropSchema),
    compute('pacedHeartbeat', m.pacedHeartbeatSchema, m.pacedHeartbeatResponseSchema),
    compute('bufferedHeartbeat', m.bufferedHeartbeatSchema, m.bufferedHeartbeatResponseSchema),
  ],
  progress: [
    compute('progress', m.progressReportSchema, m.progressResponseSchema),
    compute('handover', m.progressReportSchema, m.progressResponseSchema),
    compute('lostWork', m.lostWorkReportSchema, EMPTY_MAP),
    compute('campaignStatus', status.campaignStatusRequestSchema, status.campaignStatusSchema),
  ],
  results: [
    compute('commit', m.commitmentMessageSchema, m.leasesToDropSchema),
    compute('reveal', m.revealRequestSchema, m.revealResponseSchema),
    compute('settle', m.settlementMessageSchema, EMPTY_MAP),
    compute('trace', m.traceRequestSchema, m.traceResponseSchema),
  ],
  sources: [
    compute('prefetch', m.prefetchNoticeSchema, EMPTY_MAP),
    compute('directedSources', image.imageSourcesRequestSchema, image.directedSourcesResponseSchema),
    compute('programSources', image.imageSourcesRequestSchema, image.directedSourcesResponseSchema),
    compute('chunks', image.imageChunksRequestSchema, image.imageChunksResponseSchema),
    compute('programChunks', image.imageChunksRequestSchema, image.imageChunksResponseSchema),
  ],
  blocks: [
    [
      'block/3',
      PIECE_PROTOCOL_LIMITS,
      "the block's SHA-256, u32 offset, u32 length up to 1 MiB, u8 flags",
      'u32 size of the block, u32 time of sending, u8 flags, the piece',
    ],
  ],
  consents: [
    [
      'consent/revocation/1',
      consent.REVOCATION_PROTOCOL_LIMITS,
      'the certificate',
      '`new`, `known` or `over`',
    ],
    [
      'consent/status/2',
      consent.DELEGATED_STATUS_PROTOCOL_LIMITS,
      NOTHING,
      'a status key, `~`, the status list',
    ],
    ['keys/documents/1', KEY_DOCUMENTS_LIMITS, 'the time, or no bytes', keyDocumentsSchema],
    ['session/open/1', sessions.OPEN_LIMITS, 'a sealed hello', 'a sealed acceptance or refusal'],
    ['session/checkpoint/1', sessions.CHECKPOINT_LIMITS, 'a message of kind 4', 'a message of kind 5'],
  ],
  discovery: [
    ['discovery/invitation/1', INVITATION_PROTOCOL_LIMITS, TERMS_PREFIX, 'the manifest as text'],
    ['discovery/stun/1', INVITATION_PROTOCOL_LIMITS, TERMS_PREFIX, '`HOST:PORT`, or no bytes'],
    [
      'discovery/withdrawn/1',
      WITHDRAWN_PROTOCOL_LIMITS,
      TERMS_PREFIX,
      'one byte: 1 if withdrawn, otherwise 0',
    ],
    ['discovery/pairing/1', pairing.PAIRING_LIMITS, pairing.requestSchema, pairing.responseSchema],
    ['discovery/inbox/1', INBOX_LIMITS, deliverySchema, NOTHING],
    ['project/update/1', project.UPDATE_LIMITS, project.updateRequestSchema, project.updateResponseSchema],
    ['project/credit/1', credit.CREDIT_LIMITS, credit.creditRequestSchema, credit.creditResponseSchema],
    ['project/suspicion/1', SUSPICION_LIMITS, suspicionSchema, NOTHING],
    ['project/consent-period/1', CONSENT_PERIOD_LIMITS, consentPeriodSchema, NOTHING],
    ['project/picture/1', project.PICTURE_LIMITS, "the picture's SHA-256", 'the picture'],
  ],
  trust: [
    ['trust/zones/1', notices.LIMITS, notices.requestSchema, notices.responseSchema],
    ['trust/name/1', issuerNames.LIMITS, 'empty', issuerNames.responseSchema],
    ['trust/report/1', reportExchange.LIMITS, 'empty', reportExchange.responseSchema],
    ['trust/proofs/1', proofs.LIMITS, proofs.requestSchema, proofs.responseSchema],
    ['trust/fraud-proof/1', FRAUD_PROOF_LIMITS, "the accused node's id in UTF-8", 'the fraud proof'],
  ],
  audit: [
    [
      'audit/witness/2',
      witness.WITNESS_PROTOCOL_LIMITS,
      witness.witnessRequestSchema,
      witness.witnessResponseSchema,
    ],
    [
      'audit/kept/1',
      witness.STORED_CHECKPOINTS_PROTOCOL_LIMITS,
      witness.storedCheckpointsRequestSchema,
      witness.storedCheckpointsResponseSchema,
    ],
    [
      'audit/start-record/1',
      witness.STORED_CHECKPOINTS_PROTOCOL_LIMITS,
      witness.startRecordRequestSchema,
      witness.startRecordResponseSchema,
    ],
    ['audit/evidence/1', witness.EVIDENCE_PROTOCOL_LIMITS, evidenceSchema, witness.evidenceResponseSchema],
  ],
  personality: [
    ['fragments/keep/1', fragments.FRAGMENT_STORAGE_PROTOCOL_LIMITS, 'a fragment', NOTHING],
    [
      'fragments/find/1',
      fragments.FRAGMENT_LOOKUP_PROTOCOL_LIMITS,
      'its address',
      'the fragment, or no bytes',
    ],
    ['fragments/keep-lasting/1', STORE_LIMITS, 'a lasting fragment', "no bytes, or the holder's newer one"],
    ['fragments/find-lasting/1', FETCH_LIMITS, 'its address', 'the fragment, or no bytes'],
    ['personality/greet/1', greeting.GREETING_LIMITS, greeting.requestSchema, greeting.responseSchema],
    [
      'personality/replace/1',
      replacement.REPLACEMENT_LIMITS,
      replacement.replacementSchema,
      'no bytes, or `01`',
    ],
  ],
  backups: [
    ['recovery/objects/1', backups.BACKUP_HOSTING_LIMITS, backups.hostingRequestSchema, 'depends on `do`'],
  ],
  connections: [
    ['connection/release/1', CONNECTION_PROTOCOL_LIMITS, 'one byte', 'one byte'],
    ['connection/full/1', CONNECTION_PROTOCOL_LIMITS, NOTHING, NOTHING],
    ['connection/path/1', PATH_LIMITS, 'one byte', 'one byte'],
    ['connection/port/1', PORT_LIMITS, 'two bytes', NOTHING],
  ],
}

/** The documents, by the name of their table in docs/reference/protocol/documents.md. A signed one is named by its domain. */
export const DOCUMENTS: Readonly<Record<string, readonly DocumentFormat[]>> = {
  manifest: [['campaign/1', 'requester', manifest.MAX_MANIFEST_BYTES, manifest.manifestSchema]],
  extension: [['campaign/1', 'requester', manifest.MAX_MANIFEST_BYTES, manifest.extensionSchema]],
  results: [
    ['commitment/1', 'worker', results.MAX_COMMITMENT_BYTES, results.commitmentSchema],
    ['receipts/1', 'worker', results.MAX_RECEIPTS_BYTES, results.receiptsSchema],
    ['settlement/1', 'requester', results.MAX_SETTLEMENT_BYTES, results.settlementSchema],
  ],
  work: [
    ['image-ticket/1', 'requester', image.MAX_TICKET_BYTES, image.ticketSchema],
    ['trace/1', 'worker', trace.MAX_TRACE_BYTES, trace.traceSchema],
    ['claims/1', 'worker', claims.MAX_CLAIMS_BYTES, claims.claimsSchema],
  ],
  trust: [
    ['zone-notice/1', 'requester', notice.MAX_NOTICE_BYTES, notice.noticeSchema],
    ['report/1', 'requester', report.MAX_REPORT_BYTES, report.reportSchema],
  ],
  proofs: [
    ['proof of misbehavior', 'unsigned', proof.MAX_PROOF_BYTES, proof.proofSchema],
    ['fraud proof', 'unsigned', fraud.MAX_PROOF_BYTES, fraud.proofSchema],
  ],
  keys: [
    ['key-bundle/1', 'node', keys.MAX_KEY_BUNDLE_BYTES, keys.bundleSchema],
    ['key-revocation/1', 'node', keys.MAX_REVOCATION_BYTES, keys.revocationSchema],
    ['session-checkpoint/1', 'node', checkpoint.MAX_CHECKPOINT_BYTES, checkpoint.checkpointSchema],
    ['certificate-request/1', 'node', authority.MAX_REQUEST_BYTES, authority.requestSchema],
  ],
  root: [
    ['owner-root-adoption/1', 'node', root.MAX_BODY_BYTES, root.adoptionSchema],
    ['owner-root-certificate/1', 'root', root.MAX_BODY_BYTES, root.certificateSchema],
    ['owner-root-void/1', 'root', root.MAX_IDENTITY_REVOCATION_BYTES, root.revocationSchema],
  ],
  audit: [
    ['audit/growth/1', 'node', growth.MAX_CONSISTENCY_CLAIM_BYTES, growth.claimSchema],
    ['audit/beginning/1', 'owner', logStart.MAX_START_RECORD_BYTES, logStart.startRecordSchema],
    ['audit/seal/1', 'audit key', seals.MAX_SEAL_BYTES, seals.sealSchema],
  ],
  personality: [
    [
      'personality/1',
      'personality',
      announcement.MAX_ANNOUNCEMENT_BODY_BYTES,
      announcement.announcementSchema,
    ],
    ['fragment/1', 'personality', fragment.MAX_BODY_BYTES, fragment.fragmentSchema],
    ['lasting-fragment/1', 'derived key', lasting.MAX_LASTING_FRAGMENT_BYTES, lasting.lastingFragmentSchema],
  ],
  other: [
    ['record/1', 'node', MAX_RECORD_BYTES, records.bodySchema],
    ['readiness/1', 'node', readiness.MAX_READINESS_BYTES, readiness.readinessSchema],
    ['backup-access/1', 'recovery key', backups.MAX_TICKET_BYTES, backups.ticketSchema],
  ],
}
