import type { NodeId, Timestamp } from '@askee/core'
import { consentError } from '../errors.ts'
import { assertTermsWithin } from '../intersect.ts'
import {
  type ConsentClaims,
  claimsFromPayload,
  MAX_TOKEN_BYTES,
  MAX_TOKEN_CHAIN_LENGTH,
  TOKEN_TYPE,
  termsFromClaims,
} from './claims.ts'
import { parseJws } from './jws.ts'

/** Tolerated clock skew: a token is accepted this long before it becomes valid. */
export const MAX_CLOCK_SKEW_MS = 300_000

export interface ExpectedTokenParties {
  readonly subject: NodeId
  readonly audience: NodeId
  /** If set, the token must be, or derive from, a grant by this volunteer. A node passes its own owner here. */
  readonly issuer?: NodeId
  /** The authenticated peer that presents the token. It must be the token's holder. Default: the subject. */
  readonly holder?: NodeId
}

/** A token whose signature is verified, as is each token that it derives from. */
export interface VerifiedConsent extends ConsentClaims {
  /** The tokens from which this one derives, nearest first. The last is the volunteer's grant. */
  readonly ancestors: readonly ConsentClaims[]
  /** The volunteer who signed the root token. */
  readonly grantor: NodeId
}

/**
 * Verifies a token offline, in this order:
 * 1. The token's size, form, type, algorithm, header, version and signature.
 * 2. The same for each ancestor, and that no token allows more than its parent.
 * 3. The issuer, subject, audience, holder and validity period.
 *
 * This does not check for revocation; `createTokenVerifier` does.
 * @throws AskeeError with a ConsentErrorCode
 */
export function verifyConsent(
  token: string,
  expected: ExpectedTokenParties,
  now: Timestamp,
): VerifiedConsent {
  const consent = inspectToken(token)
  checkParties(consent, expected)
  for (const link of [consent, ...consent.ancestors]) checkValidityPeriod(link, now)
  return consent
}

/**
 * Verifies a token and its ancestors. If `now` is given, their validity periods are checked too. The token's issuer, subject,
 * audience and holder are not compared with expected values.
 * @throws AskeeError with a ConsentErrorCode
 */
export function inspectToken(token: string, now?: Timestamp): VerifiedConsent {
  const chain = verifyTokenChain(token)
  const [claims, ...ancestors] = chain as [ConsentClaims, ...ConsentClaims[]]
  if (now !== undefined) for (const link of chain) checkValidityPeriod(link, now)
  return { ...claims, ancestors, grantor: (chain.at(-1) as ConsentClaims).issuer }
}

/**
 * Returns the claims of a token, then of its parent, and so on. Checks every signature, and that no token allows more than
 * its parent. It does not check validity periods, or that the token names the expected parties.
 * @throws AskeeError with a ConsentErrorCode
 */
export function verifyTokenChain(token: string): readonly ConsentClaims[] {
  const chain: ConsentClaims[] = []
  let next: string | undefined = token
  while (next !== undefined) {
    if (chain.length === MAX_TOKEN_CHAIN_LENGTH) {
      throw consentError(
        'consent/depth',
        `expected at most ${MAX_TOKEN_CHAIN_LENGTH} tokens one inside the other`,
      )
    }
    const opened = parseJws(next, TOKEN_TYPE, MAX_TOKEN_BYTES)
    const claims = claimsFromPayload(opened.payload)
    opened.verify()
    if (claims.expires <= claims.notBefore) {
      throw consentError('consent/malformed', 'expected a token that ends after it begins')
    }
    const child = chain.at(-1)
    if (child !== undefined) checkDerivedToken(child, claims)
    chain.push(claims)
    next = claims.parents[0]
  }
  return chain
}

/**
 * Asserts that `child` was signed by its parent's holder and allows no more than the parent.
 * @throws AskeeError `consent/chain` | `consent/widened`
 */
export function checkDerivedToken(child: ConsentClaims, parent: ConsentClaims): void {
  if (child.issuer !== parent.holder) {
    throw consentError(
      'consent/chain',
      `expected a child signed by the parent's holder ${parent.holder}, received one of ${child.issuer}`,
    )
  }
  const same: readonly (keyof ConsentClaims)[] = ['subject', 'audience', 'textDigest', 'manifest']
  for (const field of same) {
    if (child[field] !== parent[field]) {
      throw consentError('consent/widened', `a child token must have the same ${field} as its parent`, {
        fields: [field],
      })
    }
  }
  if (child.notBefore < parent.notBefore || child.expires > parent.expires) {
    throw consentError('consent/widened', 'a child token must not be valid outside the time of its parent', {
      fields: ['time'],
    })
  }
  // The absolute times were compared above, which is stricter than comparing lifetimes.
  assertTermsWithin({ ...termsFromClaims(child), lifetime: 0 }, { ...termsFromClaims(parent), lifetime: 0 })
}

/** Asserts that the token is valid at `now`. @throws AskeeError `consent/expired` | `consent/not-yet-valid` */
export function checkValidityPeriod(claims: ConsentClaims, now: Timestamp): void {
  if (now >= claims.expires) {
    throw consentError('consent/expired', `the consent ended at ${new Date(claims.expires).toISOString()}`)
  }
  if (now < claims.notBefore - MAX_CLOCK_SKEW_MS) {
    throw consentError(
      'consent/not-yet-valid',
      `the consent begins at ${new Date(claims.notBefore).toISOString()}; is this machine's clock right?`,
    )
  }
}

function checkParties(consent: VerifiedConsent, expected: ExpectedTokenParties): void {
  const { grantor } = consent
  if (expected.issuer !== undefined && grantor !== expected.issuer) {
    throw consentError('consent/issuer', `expected a grant of ${expected.issuer}, received one of ${grantor}`)
  }
  if (consent.subject !== expected.subject) {
    throw consentError(
      'consent/subject',
      `expected a grant for node ${expected.subject}, received ${consent.subject}`,
    )
  }
  if (consent.audience !== expected.audience) {
    throw consentError(
      'consent/audience',
      `expected a grant to ${expected.audience}, received ${consent.audience}`,
    )
  }
  const holder = expected.holder ?? expected.subject
  if (consent.holder !== holder) {
    throw consentError(
      'consent/holder',
      `expected a token given to ${holder}, received one of ${consent.holder}`,
    )
  }
}
