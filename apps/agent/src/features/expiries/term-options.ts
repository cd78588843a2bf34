import { invitationRequestSchema } from '@askee/client'
import type { ConsentManifest } from '@askee/consent'
import {
  CONSENT_LIMIT_DEFINITIONS,
  type ConsentLimitValues,
  flattenLimits,
  INVITATION_LIMITS,
  LIMIT_NAMES,
  mapLimits,
  OFFER_LIFETIME_MS,
  OFFER_VALIDITY_MS,
  OWN_BANDWIDTH_MBPS,
} from '@askee/consent/terms'
import { type Milliseconds, shellQuote } from '@askee/core'
import { HOUR } from '@askee/core/units'

/** The terms that a command signs when it gets no option for them. */
interface DefaultTerms extends ConsentLimitValues {
  readonly kinds: readonly string[]
  readonly data: readonly string[]
  readonly lifetimeMs: Milliseconds
  readonly validForMs: Milliseconds
  readonly maxRenewals: number
}

export const INVITATION_TERMS: DefaultTerms = {
  ...invitationRequestSchema.parse({ purpose: 'any', kinds: ['scientific-compute'] }),
  ...INVITATION_LIMITS,
}
export const OWN_INVITATION_TERMS: DefaultTerms = {
  ...INVITATION_TERMS,
  bandwidthMbpsMax: OWN_BANDWIDTH_MBPS,
}
export const FILE_TERMS: DefaultTerms = {
  ...INVITATION_TERMS,
  ...mapLimits((name) => CONSENT_LIMIT_DEFINITIONS[name].usual),
  lifetimeMs: OFFER_LIFETIME_MS,
  validForMs: OFFER_VALIDITY_MS,
}

/** Returns the options that sign a manifest's terms again, except for its domain. Those with a default value are left out. */
export function formatTermOptions(
  { name, terms, issuedAt, until }: ConsentManifest,
  usual: DefaultTerms,
): string {
  const limits = flattenLimits(terms.permissions)
  type Option = readonly [option: string | null, value: string | number | null, usual: string | number | null]
  const options: Option[] = [
    ['purpose', terms.purposes.join('; '), null],
    ['name', name, null],
    ['kinds', terms.permissions.tasks.kinds.join(), usual.kinds.join()],
    ['about', terms.data.join(), usual.data.join()],
    ['hours', terms.lifetime / HOUR, usual.lifetimeMs / HOUR],
    ['renewals', terms.maxRenewals, usual.maxRenewals],
    ...LIMIT_NAMES.map(
      (limit): Option => [CONSENT_LIMIT_DEFINITIONS[limit].option, limits[limit], usual[limit]],
    ),
    ['valid-hours', (until - issuedAt) / HOUR, usual.validForMs / HOUR],
  ]
  return options
    .filter(([option, value, byDefault]) => option !== null && value !== byDefault)
    .map(([option, value]) => `--${option} ${shellQuote(String(value))}`)
    .join(' ')
}
