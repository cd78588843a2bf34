import type { ConsentTerms } from '../terms.ts'
import { digestOfText } from '../token/jws.ts'
import {
  type Containment,
  type CpuLimitEnforcement,
  type DomainConfirmation,
  type Intermediaries,
  type Requester,
  renderLines,
} from './lines.ts'

/**
 * Returns the exact text that a user reads before granting a consent: a four-line summary, an empty line, and the details.
 * The text's SHA-256 goes into the token as proof of what was shown. The same arguments always give the same text. Users'
 * scripts depend on the hash, so a change of wording is an upgrade step.
 * @param terms the terms to grant, possibly narrowed
 * @param containment how this machine sandboxes tasks
 * @param processor whether this machine enforces the consent's CPU limit
 * @param domain whether the requester's domain is confirmed; only a confirmed domain appears in the first line
 */
export function renderConsentText(
  manifest: Requester,
  terms: ConsentTerms,
  containment: Containment,
  processor: CpuLimitEnforcement,
  domain: DomainConfirmation,
  intermediaries: Intermediaries = {},
): string {
  return renderLines({ manifest, terms, containment, processor, domain, intermediaries })
}

/** Returns the hexadecimal SHA-256 of a consent text, as stored in a token. */
export function digestOfConsentText(text: string): string {
  return digestOfText(text)
}
