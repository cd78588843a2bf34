import { type AskeeError, type Milliseconds, type NodeId, parse, type Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import { z } from 'zod'
import { consentError } from '../errors.ts'
import { idSchema, nodeIdSchema, unixSecondsSchema } from '../signed-fields.ts'
import { type ConsentTerms, MAX_CONSENT_LIFETIME_MS, MAX_RENEWALS } from '../terms.ts'
import { digestOfText } from '../token/grant.ts'
import { parseJws, signJws } from '../token/jws.ts'
import { decodePermissions, encodePermissions, permissionsShape } from '../token/terms-payload.ts'

const MANIFEST_TYPE = 'consent-manifest+jwt'
const MAX_MANIFEST_BYTES = 6144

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

const payloadSchema = z.strictObject({
  ver: z.literal(1),
  jti: idSchema,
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
  lifetime_s: z
    .number()
    .int()
    .min(1)
    .max(MAX_CONSENT_LIFETIME_MS / 1000),
  max_renewals: z.number().int().min(0).max(MAX_RENEWALS),
})

export interface ManifestDraft {
  readonly id: string
  readonly now: Timestamp
  readonly requester: NodeId
  readonly name?: string
  readonly domain?: string
  readonly terms: ConsentTerms
  readonly validFor: Milliseconds
}

/**
 * Signs a consent manifest and returns it as a compact JWS.
 * @throws AskeeError `consent/malformed` when a field is out of range
 */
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
  parsed(payload)
  return signJws(author, MANIFEST_TYPE, payload)
}

/**
 * Verifies a manifest, and returns it with its SHA-256.
 * @throws AskeeError with a ConsentErrorCode
 */
export function verifyConsentManifest(text: string): { manifest: ConsentManifest; digest: string } {
  const opened = parseJws(text, MANIFEST_TYPE, MAX_MANIFEST_BYTES)
  const version = (opened.payload as { ver?: unknown }).ver
  if (typeof version === 'number' && version !== 1) {
    throw consentError('consent/version', `expected a manifest of version 1, received ${version}`)
  }
  const payload = parsed(opened.payload)
  opened.verify()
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

function parsed(value: unknown): z.output<typeof payloadSchema> {
  try {
    return parse(value, payloadSchema)
  } catch (cause) {
    throw consentError('consent/malformed', `not a manifest: ${(cause as AskeeError).message}`, {}, cause)
  }
}
