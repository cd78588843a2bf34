import type { NodeId, Timestamp } from '@askee/core'
import { consentError } from '../errors.ts'
import { assertTermsWithin } from '../intersect.ts'
import { MAX_CLOCK_SKEW_MS } from '../signed-fields.ts'
import {
  type ConsentClaims,
  claimsFromPayload,
  MAX_TOKEN_BYTES,
  MAX_TOKEN_CHAIN_LENGTH,
  TOKEN_TYPE,
  termsFromClaims,
} from './claims.ts'
import { parseJws } from './jws.ts'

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
      const text = `expected at most ${MAX_TOKEN_CHAIN_LENGTH} tokens one inside the other`
      throw consentError('consent/depth', text)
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
function checkDerivedToken(child: ConsentClaims, parent: ConsentClaims): void {
  if (child.issuer !== parent.holder) {
    const text = `expected a child signed by the parent's holder ${parent.holder}, received one of ${child.issuer}`
    throw consentError('consent/chain', text)
  }
  const widened = (field: string, text: string) => consentError('consent/widened', text, { fields: [field] })
  for (const field of ['subject', 'audience', 'textDigest', 'manifest'] as const) {
    if (child[field] === parent[field]) continue
    throw widened(field, `a child token must have the same ${field} as its parent`)
  }
  if (child.notBefore < parent.notBefore || child.expires > parent.expires) {
    throw widened('time', 'a child token must not be valid outside the time of its parent')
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
    const text = `the consent begins at ${new Date(claims.notBefore).toISOString()}; is this computer's clock right?`
    throw consentError('consent/not-yet-valid', text)
  }
}

function checkParties(consent: VerifiedConsent, expected: ExpectedTokenParties): void {
  const { issuer, subject, audience } = expected
  const holder = expected.holder ?? subject
  if (issuer !== undefined && consent.grantor !== issuer) {
    throw consentError('consent/issuer', `expected a grant of ${issuer}, received one of ${consent.grantor}`)
  }
  if (consent.subject !== subject) {
    throw consentError(
      'consent/subject',
      `expected a grant for computer ${subject}, received ${consent.subject}`,
    )
  }
  if (consent.audience !== audience) {
    throw consentError('consent/audience', `expected a grant to ${audience}, received ${consent.audience}`)
  }
  if (consent.holder !== holder) {
    const text = `expected a token given to ${holder}, received one of ${consent.holder}`
    throw consentError('consent/holder', text)
  }
}
