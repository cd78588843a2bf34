import { readFileSync } from 'node:fs'
import { PROTOCOLS } from '@askee/compute'
import { describe, expect, it } from 'vitest'
import { campaignStatusQuestionSchema } from '../../packages/compute/src/protocol/campaign-status.ts'
import * as imageSources from '../../packages/compute/src/protocol/image-sources.ts'
import * as messages from '../../packages/compute/src/protocol/messages.ts'
import { buildProtocolVectors, formatVectorsJson, VECTORS_FILE_PATH } from '../vectors/protocol/make.ts'

describe('the protocol test vectors', () => {
  it('NET-6 match what this version encodes', async () => {
    const kept = readFileSync(VECTORS_FILE_PATH, 'utf8')
    expect(formatVectorsJson(await buildProtocolVectors(JSON.parse(kept).session))).toBe(kept)
  })

  it('NET-6 contain only message fields that the protocol reference documents', () => {
    const page = readFileSync(new URL('../../docs/reference/protocol.md', import.meta.url), 'utf8')
    const [, fields = ''] = page.split('### Fields of requests')
    const requests = {
      offer: messages.offerSchema,
      featuredOffer: messages.offerWithFeaturesSchema,
      assign: messages.assignmentMessageSchema,
      savedAssign: messages.assignWithLegacyCheckpointSchema,
      resumeAssign: messages.agreedCheckpointAssignSchema,
      progress: messages.progressSchema,
      paused: messages.pausedNoticeSchema,
      heartbeat: messages.heartbeatSchema,
      frozen: messages.heartbeatSchema,
      commit: messages.commitmentMessageSchema,
      reveal: messages.revealSchema,
      settle: messages.settlementMessageSchema,
      checkpoint: messages.checkpointSchema,
      trace: messages.traceQuestionSchema,
      claims: messages.claimsQuestionSchema,
      sources: imageSources.sourcesQuestionSchema,
      chunks: imageSources.chunksQuestionSchema,
      campaignStatus: campaignStatusQuestionSchema,
    } satisfies Record<keyof typeof PROTOCOLS, unknown>
    for (const [name, schema] of Object.entries(requests)) {
      const protocol = PROTOCOLS[name as keyof typeof PROTOCOLS].replace('/askee/', '')
      const row = fields.split('\n').find((line) => line.startsWith(`| \`${protocol}\` |`)) ?? ''
      // The second offer format is documented only by the fields that it adds.
      const expected = name === 'featuredOffer' ? ['v', 'features'] : Object.keys(schema.shape)
      expect([protocol, expected.filter((field) => !row.includes(`\`${field}\``))]).toEqual([protocol, []])
    }
  })
})
