import type { ManifestRequest, ParsedConsentTerms } from '@askee/client'
import { type ConsentTerms, signConsentManifest } from '@askee/consent'
import { buildPermissions, mapMonitoringFlags } from '@askee/consent/terms'
import { AskeeError, toHex } from '@askee/core'
import { isDomainLike, parseDomainName } from '@askee/discovery'
import type { Uses } from '../../http/components.ts'

/** Converts consent terms from the flat form of the control API to the nested form of `@askee/consent`. */
export function toConsentTerms(terms: Omit<ParsedConsentTerms, 'requester'>): ConsentTerms {
  const monitoring = mapMonitoringFlags(() => true)
  return {
    permissions: buildPermissions(terms, [...new Set(terms.kinds)], monitoring),
    purposes: [terms.purpose],
    data: [...new Set(terms.data)],
    lifetime: terms.lifetimeMs,
    maxRenewals: terms.maxRenewals,
  }
}

/**
 * Rejects a consent's minimum reputation if the requester's reputation is below it, because no work could ever start.
 * @throws AskeeError `consent/limits`
 */
export function assertMinimumReputationMet(minimum: number | undefined, reputation: number): void {
  if (minimum === undefined || minimum <= Math.max(0, reputation)) return
  throw new AskeeError(
    'consent/limits',
    `minReputation is ${minimum}, so no work could run: it applies to the requester, who earns reputation only by computing for the volunteer. Set it to 0`,
  )
}

/** Signs a manifest with the terms that this node asks of volunteers, and takes on the requester's part of them. */
export function signOwnManifest(
  { identity, clock, random, recoveryTerms }: Uses<'recoveryTerms'>,
  request: Omit<ParsedConsentTerms, 'requester'> & Pick<ManifestRequest, 'name' | 'domain' | 'validForMs'>,
): string {
  const { name, domain, validForMs, ...terms } = request
  // Volunteers cannot lower this minimum, and to most of them the requester is unknown.
  assertMinimumReputationMet(terms.minReputation, 0)
  const manifest = signConsentManifest(identity, {
    id: toHex(random.bytes(16)),
    now: clock.now(),
    requester: identity.id,
    ...(name === undefined ? {} : { name }),
    // In the form in which the domain is looked up later.
    ...(domain === undefined ? {} : { domain: isDomainLike(domain) ? parseDomainName(domain) : domain }),
    terms: toConsentTerms(terms),
    validFor: validForMs,
  })
  recoveryTerms.offer()
  return manifest
}
