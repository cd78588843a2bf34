import type { NodeId, Timestamp } from '@askee/core'
import { hexId } from '@askee/core/schemas'
import type { Identity } from '@askee/keys'
import { z } from 'zod'
import { MAX_EPOCH, nodeIdSchema, unixSecondsSchema } from '../signed-fields.ts'
import { MAX_RENEWALS } from '../terms.ts'
import { parseJws, signJws, verifyDocument } from '../token/jws.ts'

const TYPE = 'consent-revocation+jwt'
/** Maximum size of a certificate, enough to list a renewal chain of `MAX_TOKENS` tokens. */
export const MAX_CERTIFICATE_BYTES = 4096
const MAX_TOKENS = MAX_RENEWALS + 1

/**
 * A signed statement that revokes its issuer's tokens: one renewal chain, or all tokens below an epoch. It is public
 * and signed in advance, so it contains no reason, requester or time of revocation.
 */
export interface RevocationCertificate {
  readonly id: string
  readonly issuer: NodeId
  readonly issuedAt: Timestamp
  /** The time by which every token that the certificate covers has expired. */
  readonly until: Timestamp
  /** Ids of the revoked tokens, or null if the certificate instead revokes all tokens below `minEpoch`. */
  readonly consents: readonly string[] | null
  readonly minEpoch: number | null
}

const schema = z
  .strictObject({
    ver: z.literal(1),
    jti: hexId,
    iss: nodeIdSchema,
    iat: unixSecondsSchema,
    exp: unixSecondsSchema,
    revokes: z.array(hexId).min(1).max(MAX_TOKENS).optional(),
    min_epoch: z.number().int().min(1).max(MAX_EPOCH).optional(),
  })
  .refine(
    ({ revokes, min_epoch }) => (revokes === undefined) !== (min_epoch === undefined),
    'expected tokens or an epoch, one of them',
  )

const FORMAT = { name: 'certificate', type: TYPE, maxBytes: MAX_CERTIFICATE_BYTES, version: 1, schema }

/** Signs a revocation certificate for the listed tokens, or for all tokens below an epoch. */
export function signCertificate(
  issuer: Identity,
  what: { id: string; now: Timestamp; until: Timestamp } & (
    | { consents: readonly string[] }
    | { minEpoch: number }
  ),
): string {
  const payload = {
    ver: 1,
    jti: what.id,
    iss: issuer.id,
    iat: Math.floor(what.now / 1000),
    exp: Math.ceil(what.until / 1000),
    ...('consents' in what ? { revokes: what.consents } : { min_epoch: what.minEpoch }),
  }
  return signJws(issuer, TYPE, payload)
}

/** Returns a certificate's claimed issuer, without checking the signature. @throws AskeeError with a ConsentErrorCode */
export function readUnverifiedIssuer(text: string): string {
  return parseJws(text, TYPE, MAX_CERTIFICATE_BYTES).issuer
}

/** Verifies a certificate. It applies only to tokens of its own issuer. @throws AskeeError with a ConsentErrorCode */
export function verifyCertificate(text: string): RevocationCertificate {
  const payload = verifyDocument(text, FORMAT)
  return {
    id: payload.jti,
    issuer: payload.iss as NodeId,
    issuedAt: payload.iat * 1000,
    until: payload.exp * 1000,
    consents: payload.revokes ?? null,
    minEpoch: payload.min_epoch ?? null,
  }
}
