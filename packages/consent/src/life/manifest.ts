import type { Milliseconds, NodeId, Timestamp } from '@askee/core'
import { hexId } from '@askee/core/schemas'
import type { Identity } from '@askee/keys'
import { z } from 'zod'
import { nodeIdSchema, unixSecondsSchema } from '../signed-fields.ts'
import { type ConsentTerms, MAX_CONSENT_LIFETIME_MS, MAX_RENEWALS } from '../terms.ts'
import { digestOfText, parsePayload, signJws, verifyDocument } from '../token/jws.ts'
import { decodePermissions, encodePermissions, permissionsShape } from '../token/terms-payload.ts'

/** A requester's signed request for consent. It allows no work until the user has read its terms and agreed to them. */
export interface ConsentManifest {
  readonly id: string
  /** The signer: the requester, or the volunteer who wrote the terms. */
  readonly author: NodeId
  readonly requester: NodeId
  /** The name that the requester gives for itself. The signature does not prove that the name is true. */
  readonly name: string | null
  /** The domain that the requester gives as its own. The signature does not prove that the requester controls the domain. */
  readonly domain: string | null
  readonly terms: ConsentTerms
  readonly issuedAt: Timestamp
  /** Deadline for granting consent to this manifest. */
  readonly until: Timestamp
}

const MAX_LIFETIME_SECONDS = MAX_CONSENT_LIFETIME_MS / 1000

const schema = z.strictObject({
  ver: z.literal(1),
  jti: hexId,
  iss: nodeIdSchema,
  aud: nodeIdSchema,
  iat: unixSecondsSchema,
  exp: unixSecondsSchema,
  name: z.string().min(1).max(100).optional(),
  domain: z
    .string()
    .max(253)
    .regex(/^[a-z0-9-]+(\.[a-z0-9-]+)+$/)
    .optional(),
  ...permissionsShape,
  lifetime_s: z.number().int().min(1).max(MAX_LIFETIME_SECONDS),
  max_renewals: z.number().int().min(0).max(MAX_RENEWALS),
})

const FORMAT = { name: 'manifest', type: 'consent-manifest+jwt', maxBytes: 6144, version: 1, schema }

export interface ManifestDraft {
  readonly id: string
  readonly now: Timestamp
  readonly requester: NodeId
  readonly name?: string
  readonly domain?: string
  readonly terms: ConsentTerms
  readonly validFor: Milliseconds
}

/** Signs a manifest and returns it as a compact JWS. @throws AskeeError `consent/malformed` if a field is out of range */
export function signConsentManifest(author: Identity, draft: ManifestDraft): string {
  const { name, domain, terms } = draft
  const payload = {
    ver: 1,
    jti: draft.id,
    iss: author.id,
    aud: draft.requester,
    iat: Math.floor(draft.now / 1000),
    exp: Math.floor((draft.now + draft.validFor) / 1000),
    ...(name === undefined ? {} : { name }),
    ...(domain === undefined ? {} : { domain }),
    ...encodePermissions(terms),
    lifetime_s: Math.floor(terms.lifetime / 1000),
    max_renewals: terms.maxRenewals,
  }
  parsePayload(payload, schema, FORMAT.name)
  return signJws(author, FORMAT.type, payload)
}

/** Verifies a manifest, and returns it with its SHA-256. @throws AskeeError with a ConsentErrorCode */
export function verifyConsentManifest(text: string): { manifest: ConsentManifest; digest: string } {
  const payload = verifyDocument(text, FORMAT)
  const { max_renewals: maxRenewals, lifetime_s: seconds } = payload
  return {
    digest: digestOfText(text),
    manifest: {
      id: payload.jti,
      author: payload.iss as NodeId,
      requester: payload.aud as NodeId,
      name: payload.name ?? null,
      domain: payload.domain ?? null,
      terms: { ...decodePermissions(payload), lifetime: seconds * 1000, maxRenewals },
      issuedAt: payload.iat * 1000,
      until: payload.exp * 1000,
    },
  }
}
