import type { CampaignId, NodeId, Timestamp } from '@askee/core'
import { type Identity, signDocument, verifyDocument } from '@askee/keys'
import { MAX_SHARED_BYTES } from '@askee/sandbox'
import { z } from 'zod'
import { boundedBytesField, campaignIdField, nodeIdField } from './fields.ts'
import { MAX_CLOCK_SKEW } from './manifest.ts'
import { IMAGE_CHUNK_BYTES } from './shared-image.ts'

/** Signature domain of the tickets with which volunteers fetch a campaign's shared data from each other. */
const DOMAIN = 'askee/image-ticket/1'
export const MAX_TICKET_BYTES = 512
export const IMAGE_TICKET_LIFETIME = MAX_CLOCK_SKEW + 60_000
const MAX_CHUNKS = MAX_SHARED_BYTES / IMAGE_CHUNK_BYTES
/** Maximum number of other volunteers that the requester lists in one response. */
export const MAX_SOURCES_PER_RESPONSE = 4

/** A volunteer's request for other sources of the shared data. `missing` is the number of chunks that it lacks. */
export const imageSourcesRequestSchema = z.strictObject({
  v: z.literal(1),
  campaign: campaignIdField,
  missing: z.number().int().min(0).max(MAX_CHUNKS),
})
export const directedSourcesResponseSchema = z.strictObject({
  ticket: boundedBytesField(MAX_TICKET_BYTES),
  sources: z.array(nodeIdField).max(MAX_SOURCES_PER_RESPONSE),
  /** Whether the volunteer is one of the few that download from the requester. The others do so only if no source delivers. */
  seed: z.boolean(),
  /** Whether some volunteers depend on others, so that each must pass chunks on while it still downloads. */
  forward: z.boolean(),
})

export const imageChunksRequestSchema = z.strictObject({
  v: z.literal(1),
  ticket: boundedBytesField(MAX_TICKET_BYTES),
})
/** A bitmap of the chunks that a volunteer can serve, least significant bit first. Omitted bytes count as 0. */
export const imageChunksResponseSchema = z.strictObject({ chunks: boundedBytesField(MAX_CHUNKS / 8) })

export const ticketSchema = z.strictObject({
  v: z.literal(1),
  campaign: campaignIdField,
  node: nodeIdField,
  expires: z.number().int().nonnegative(),
})

/** The requester's signed statement that a node works for its campaign, so that other volunteers may send it the shared data. */
export interface ImageAccessTicket {
  readonly campaign: CampaignId
  readonly node: NodeId
  readonly expires: Timestamp
}

export function signImageAccessTicket(identity: Identity, ticket: ImageAccessTicket): Uint8Array {
  return signDocument(identity, DOMAIN, { v: 1, ...ticket })
}

/**
 * Verifies a ticket's signature. The caller must check that `signer` is the campaign's requester.
 * @throws AskeeError `codec/*`, `signature/*`
 */
export function verifyImageAccessTicket(bytes: Uint8Array): ImageAccessTicket & { readonly signer: NodeId } {
  const { value, signer } = verifyDocument(bytes, DOMAIN, ticketSchema, { maxBytes: MAX_TICKET_BYTES })
  return { ...value, signer }
}
