import { readFileSync } from 'node:fs'
import { COMPUTE_PROTOCOL_IDS } from '@askee/compute'
import { describe, expect, it } from 'vitest'
import {
  admissionNoticeSchema,
  applicationSchema,
  standingApplicationSchema,
} from '../../../packages/compute-protocol/src/admission.ts'
import { campaignStatusRequestSchema } from '../../../packages/compute-protocol/src/campaign-status.ts'
import * as imageSources from '../../../packages/compute-protocol/src/image-sources.ts'
import * as messages from '../../../packages/compute-protocol/src/messages.ts'
import { buildProtocolVectors, formatVectorsJson, VECTORS_FILE_PATH } from '../../vectors/protocol/make.ts'

describe('the protocol test vectors', () => {
  it('NET-6 match what this version encodes', async () => {
    const kept = readFileSync(VECTORS_FILE_PATH, 'utf8')
    expect(formatVectorsJson(await buildProtocolVectors(JSON.parse(kept).session))).toBe(kept)
  })

  it('NET-6 contain only message fields that the protocol reference documents', () => {
    const page = readFileSync(
      new URL('../../../docs/reference/protocol/requests.md', import.meta.url),
      'utf8',
    )
    const [, fields = ''] = page.split('## Fields of requests')
    const requests = {
      offer: messages.offerSchema,
      featuredOffer: messages.offerWithFeaturesSchema,
      assign: messages.assignmentMessageSchema,
      savedAssign: messages.legacyCheckpointAssignmentSchema,
      resumeAssign: messages.agreedCheckpointAssignmentSchema,
      progress: messages.progressReportSchema,
      paused: messages.pausedNoticeSchema,
      heartbeat: messages.heartbeatSchema,
      frozen: messages.heartbeatSchema,
      pacedHeartbeat: messages.pacedHeartbeatSchema,
      bufferedHeartbeat: messages.bufferedHeartbeatSchema,
      recall: messages.recallRequestSchema,
      handover: messages.progressReportSchema,
      lostWork: messages.lostWorkReportSchema,
      campaigns: messages.campaignListRequestSchema,
      apply: applicationSchema,
      applyForStanding: standingApplicationSchema,
      admissionNotice: admissionNoticeSchema,
      commit: messages.commitmentMessageSchema,
      reveal: messages.revealRequestSchema,
      settle: messages.settlementMessageSchema,
      checkpoint: messages.checkpointSchema,
      trace: messages.traceRequestSchema,
      claims: messages.softwareClaimsRequestSchema,
      sources: imageSources.imageSourcesRequestSchema,
      directedSources: imageSources.imageSourcesRequestSchema,
      chunks: imageSources.imageChunksRequestSchema,
      programSources: imageSources.imageSourcesRequestSchema,
      programChunks: imageSources.imageChunksRequestSchema,
      campaignStatus: campaignStatusRequestSchema,
    } satisfies Record<keyof typeof COMPUTE_PROTOCOL_IDS, unknown>
    for (const [name, schema] of Object.entries(requests)) {
      const protocol = COMPUTE_PROTOCOL_IDS[name as keyof typeof COMPUTE_PROTOCOL_IDS].replace('/askee/', '')
      const row = fields.split('\n').find((line) => line.startsWith(`| \`${protocol}\` |`)) ?? ''
      // The second offer format is documented only by the fields that it adds.
      const expected = name === 'featuredOffer' ? ['v', 'features'] : Object.keys(schema.shape)
      expect([protocol, expected.filter((field) => !row.includes(`\`${field}\``))]).toEqual([protocol, []])
    }
  })
})
