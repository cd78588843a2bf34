import type { NodeId, Timestamp } from '@askee/core'
import { hexDigest, hexId } from '@askee/core/schemas'
import { z } from 'zod'
import { consentError } from '../errors.ts'
import { MAX_EPOCH, nodeIdSchema, statusUriSchema, unixSecondsSchema } from '../signed-fields.ts'
import { type ConsentPermissions, type ConsentTerms, type DataCategory, MAX_RENEWALS } from '../terms.ts'
import { parsePayload } from './jws.ts'
import { decodePermissions, encodePermissions, permissionsShape } from './terms-payload.ts'

/** The JWS `typ` header of a token, so that no other signed document passes as a consent. */
export const TOKEN_TYPE = 'consent+jwt'
/** Token format version. Version 1 is refused, because such a token could be revoked only on the machine that issued it. */
export const TOKEN_VERSION = 2
/** Maximum size of a token, including its embedded parents. */
export const MAX_TOKEN_BYTES = 8192
/** Maximum length of a chain of derived tokens, including the token that the volunteer granted. */
export const MAX_TOKEN_CHAIN_LENGTH = 3
/** Number of entries in a status list. */
export const STATUS_LIST_CAPACITY = 4096
const MAX_STATUS_INDEX = STATUS_LIST_CAPACITY - 1

export interface ConsentClaims {
  /** The token's id: 128 random bits in hexadecimal. Every assignment and receipt contains it. */
  readonly id: string
  /** The signer: the volunteer, or for a derived token the holder of its parent. */
  readonly issuer: NodeId
  /** The node that will do the work. */
  readonly subject: NodeId
  /** The requester. */
  readonly audience: NodeId
  readonly issuedAt: Timestamp
  readonly notBefore: Timestamp
  readonly expires: Timestamp
  readonly permissions: ConsentPermissions
  readonly purposes: readonly string[]
  readonly data: readonly DataCategory[]
  /** Hexadecimal SHA-256 of the consent text that the user was shown. */
  readonly textDigest: string
  /** SHA-256 of the manifest that was reviewed, hexadecimal. */
  readonly manifest: string
  /** Id of the token that this one renews, or null for the first grant. */
  readonly renewOf: string | null
  /** How many more times the consent may be renewed. */
  readonly maxRenewals: number
  /** The key that may present the token and derive narrower tokens from it. */
  readonly holder: NodeId
  /** The issuer's epoch when the token was signed. The issuer revokes the token by publishing a higher epoch. */
  readonly epoch: number
  readonly status: { readonly list: string; readonly index: number }
  /** Hexadecimal SHA-256 of the revocation certificate that was signed together with the token. */
  readonly revocation: string
  /** The token from which this one was derived, as a compact JWS. Empty for a root token. */
  readonly parents: readonly string[]
}

/** The token's payload. Names follow RFC 7519, RFC 7800 (`cnf`) and the IETF Token Status List (`status`). */
const payloadSchema = z.strictObject({
  ver: z.literal(TOKEN_VERSION),
  jti: hexId,
  iss: nodeIdSchema,
  sub: nodeIdSchema,
  aud: nodeIdSchema,
  iat: unixSecondsSchema,
  nbf: unixSecondsSchema,
  exp: unixSecondsSchema,
  cmd: z.literal('compute'),
  ...permissionsShape,
  policy_hash: hexDigest,
  manifest: hexDigest,
  renew_of: hexId.optional(),
  max_renewals: z.number().int().min(0).max(MAX_RENEWALS),
  cnf: z.strictObject({ kid: nodeIdSchema }),
  epoch: z.number().int().min(0).max(MAX_EPOCH),
  status: z.strictObject({
    status_list: z.strictObject({ idx: z.number().int().min(0).max(MAX_STATUS_INDEX), uri: statusUriSchema }),
  }),
  rvk: hexDigest,
  prf: z.array(z.string().max(MAX_TOKEN_BYTES)).max(1),
})

export type ConsentPayload = z.output<typeof payloadSchema>

/** Converts claims to a token's JWT payload. */
export function claimsToPayload(claims: ConsentClaims): ConsentPayload {
  return {
    ver: TOKEN_VERSION,
    jti: claims.id,
    iss: claims.issuer,
    sub: claims.subject,
    aud: claims.audience,
    iat: Math.floor(claims.issuedAt / 1000),
    nbf: Math.floor(claims.notBefore / 1000),
    exp: Math.floor(claims.expires / 1000),
    cmd: 'compute',
    ...encodePermissions(claims),
    policy_hash: claims.textDigest,
    manifest: claims.manifest,
    ...(claims.renewOf === null ? {} : { renew_of: claims.renewOf }),
    max_renewals: claims.maxRenewals,
    cnf: { kid: claims.holder },
    epoch: claims.epoch,
    status: { status_list: { idx: claims.status.index, uri: claims.status.list } },
    rvk: claims.revocation,
    prf: [...claims.parents],
  }
}

/**
 * Parses an untrusted token payload. The version is checked first, so that a token of another version is not reported as
 * malformed.
 * @throws AskeeError `consent/version` or `consent/malformed`
 */
export function claimsFromPayload(value: unknown): ConsentClaims {
  const version = (value as { ver?: unknown } | null)?.ver
  if (typeof version === 'number' && version !== TOKEN_VERSION) {
    throw consentError('consent/version', `expected version ${TOKEN_VERSION}, received ${version}`)
  }
  const payload = parsePayload(value, payloadSchema, 'consent')
  const { idx: index, uri: list } = payload.status.status_list
  return {
    id: payload.jti,
    issuer: payload.iss as NodeId,
    subject: payload.sub as NodeId,
    audience: payload.aud as NodeId,
    issuedAt: payload.iat * 1000,
    notBefore: payload.nbf * 1000,
    expires: payload.exp * 1000,
    ...decodePermissions(payload),
    textDigest: payload.policy_hash,
    manifest: payload.manifest,
    renewOf: payload.renew_of ?? null,
    maxRenewals: payload.max_renewals,
    holder: payload.cnf.kid as NodeId,
    epoch: payload.epoch,
    status: { list, index },
    revocation: payload.rvk,
    parents: payload.prf,
  }
}

/** Extracts the consent terms from a token's claims. `lifetime` is the token's validity period. */
export function termsFromClaims(claims: ConsentClaims): ConsentTerms {
  const { permissions, purposes, data, maxRenewals, notBefore, expires } = claims
  return { permissions, purposes, data, maxRenewals, lifetime: expires - notBefore }
}
