import type { NodeId, Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import { consentError } from '../errors.ts'
import { intersectTerms } from '../intersect.ts'
import { signCertificate } from '../revocation/certificate.ts'
import type { ConsentChoices } from '../terms.ts'
import { type ConsentClaims, termsFromClaims } from '../token/claims.ts'
import { type SignedConsent, signClaims } from '../token/grant.ts'
import { verifyTokenChain } from '../token/verify.ts'

/**
 * Derives a narrower token from one that `holder` holds, for the same node and requester. Agents verify such tokens, but issue none.
 * @param until when the new token expires; it never outlasts its parent
 * @throws AskeeError `consent/chain` if `holder` does not hold the token, `consent/depth`, `consent/malformed`
 */
export function deriveNarrowerToken(
  holder: Identity,
  parent: string,
  child: {
    id: string
    now: Timestamp
    choices: ConsentChoices
    until?: Timestamp
    holder?: NodeId
    status: ConsentClaims['status']
  },
): SignedConsent {
  const own = verifyTokenChain(parent)[0] as ConsentClaims
  if (own.holder !== holder.id) {
    throw consentError('consent/chain', `the token was given to ${own.holder}, not to ${holder.id}`)
  }
  const { id, now } = child
  const { lifetime: _, ...terms } = intersectTerms(termsFromClaims(own), child.choices)
  const certificate = signCertificate(holder, { id, now, consents: [id], until: own.expires })
  const signed = signClaims(holder, certificate, {
    ...own,
    ...terms,
    id,
    issuedAt: now,
    notBefore: Math.max(own.notBefore, now),
    expires: Math.min(own.expires, child.until ?? own.expires),
    renewOf: null,
    holder: child.holder ?? holder.id,
    status: child.status,
    parents: [parent],
  })
  verifyTokenChain(signed.token)
  return signed
}
