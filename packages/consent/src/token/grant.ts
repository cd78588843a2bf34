import type { NodeId, Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import { consentError } from '../errors.ts'
import { assertTermsWithin } from '../intersect.ts'
import { signCertificate } from '../revocation/certificate.ts'
import { type ConsentTerms, MAX_CONSENT_LIFETIME_MS } from '../terms.ts'
import {
  type ConsentClaims,
  claimsFromPayload,
  claimsToPayload,
  MAX_TOKEN_BYTES,
  TOKEN_TYPE,
  termsFromClaims,
} from './claims.ts'
import { digestOfText, signJws } from './jws.ts'

/** What the volunteer agreed to, and with whom. */
export interface ConsentGrant {
  /** The token's id: 128 fresh random bits in hexadecimal. */
  readonly id: string
  readonly now: Timestamp
  readonly subject: NodeId
  readonly audience: NodeId
  readonly terms: ConsentTerms
  /** SHA-256 of the exact text shown, hexadecimal. */
  readonly textDigest: string
  /** SHA-256 of the manifest, hexadecimal. */
  readonly manifest: string
  readonly epoch: number
  readonly status: ConsentClaims['status']
  /** The key that may present the token. Default: the subject. */
  readonly holder?: NodeId
}

export interface SignedConsent {
  readonly token: string
  readonly claims: ConsentClaims
  /** The revocation certificate, signed in advance so that the consent can be revoked even if the key is lost. */
  readonly certificate: string
}

/**
 * Signs a consent token and its revocation certificate with the volunteer's key.
 * @throws AskeeError `consent/malformed` if a field is out of range, `consent/limits` if the lifetime is too long
 */
export function grantConsent(volunteer: Identity, grant: ConsentGrant): SignedConsent {
  return signRoot(volunteer, grant, null, [grant.id])
}

/**
 * Signs the next token of a renewal chain. Its terms and lifetime are never wider than the previous token's.
 * @param line ids of the earlier tokens, newest first
 * @throws AskeeError `consent/widened`, `consent/renewals`
 */
export function renewConsent(
  volunteer: Identity,
  previous: ConsentClaims,
  line: readonly string[],
  renewal: { id: string; now: Timestamp; terms: ConsentTerms },
): SignedConsent {
  if (previous.maxRenewals < 1) {
    throw consentError('consent/renewals', 'it was renewed as often as was agreed: a new grant is needed')
  }
  assertTermsWithin(renewal.terms, { ...termsFromClaims(previous), maxRenewals: previous.maxRenewals - 1 })
  const { id, now, terms } = renewal
  return signRoot(volunteer, { ...previous, id, now, terms }, previous.id, [id, ...line])
}

function signRoot(
  volunteer: Identity,
  grant: ConsentGrant,
  renewOf: string | null,
  line: readonly string[],
): SignedConsent {
  const { id, now } = grant
  const { lifetime, permissions, purposes, data, maxRenewals } = grant.terms
  if (!(lifetime >= 1000 && lifetime <= MAX_CONSENT_LIFETIME_MS)) {
    throw consentError('consent/limits', `expected a lifetime of 1 s to 366 days, received ${lifetime} ms`)
  }
  const expires = now + lifetime
  const certificate = signCertificate(volunteer, { id, now, consents: line, until: expires })
  return signClaims(volunteer, certificate, {
    ...grant,
    issuedAt: now,
    notBefore: now,
    expires,
    permissions,
    purposes,
    data,
    renewOf,
    maxRenewals,
    holder: grant.holder ?? grant.subject,
    parents: [],
  })
}

type DraftClaims = Omit<ConsentClaims, 'issuer' | 'revocation'>

export function signClaims(issuer: Identity, certificate: string, draft: DraftClaims): SignedConsent {
  const payload = claimsToPayload({ ...draft, issuer: issuer.id, revocation: digestOfText(certificate) })
  const claims = claimsFromPayload(payload)
  const token = signJws(issuer, TOKEN_TYPE, payload)
  if (token.length <= MAX_TOKEN_BYTES) return { token, claims, certificate }
  throw consentError(
    'consent/malformed',
    `the token would have ${token.length} characters of ${MAX_TOKEN_BYTES}`,
  )
}
