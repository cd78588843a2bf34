import { consentError } from './errors.ts'
import {
  buildPermissions,
  CONSENT_LIMIT_DEFINITIONS,
  type ConsentChoices,
  type ConsentTerms,
  flattenLimits,
  LIMIT_NAMES,
  MONITORING_FLAG_NAMES,
  MONITORING_FLAGS,
  mapLimits,
} from './terms.ts'

/** Every granted consent pauses tasks for the user and keeps an audit log, even if the manifest or an earlier token does not. */
const PROTECTIONS = { userActivityYield: true, auditLogging: true } as const

/**
 * Narrows the requested terms by the user's choices. A chosen limit that exceeds the requested one is capped.
 * @throws AskeeError `consent/limits` if no task kind or no purpose remains
 */
export function intersectTerms(asked: ConsentTerms, chosen: ConsentChoices): ConsentTerms {
  const { tasks, monitoring } = asked.permissions
  const limits = flattenLimits(asked.permissions)
  const least = (own: number, choice: number | undefined): number => Math.min(own, choice ?? own)
  const kinds = common(tasks.kinds, chosen.kinds)
  const purposes = common(asked.purposes, chosen.purposes)
  if (kinds.length === 0 || purposes.length === 0) throw allDeclined('refuse')
  const narrower = mapLimits((name) => {
    const [own, choice] = [limits[name], chosen[name] ?? limits[name]]
    return CONSENT_LIMIT_DEFINITIONS[name].bound === 'most' ? Math.min(own, choice) : Math.max(own, choice)
  })
  return {
    permissions: buildPermissions(narrower, kinds, {
      ...PROTECTIONS,
      resourceMonitoring: monitoring.resourceMonitoring && (chosen.resourceMonitoring ?? true),
    }),
    purposes,
    data: common(asked.data, chosen.data),
    lifetime: least(asked.lifetime, chosen.lifetime),
    maxRenewals: least(asked.maxRenewals, chosen.maxRenewals),
  }
}

/**
 * Overwrites `terms` with the user's choices, even with choices that allow more: the caller must check the result.
 * @throws AskeeError `consent/limits` if no task kind or no purpose was chosen
 */
export function applyChoicesToTerms(terms: ConsentTerms, chosen: ConsentChoices): ConsentTerms {
  const { tasks, monitoring } = terms.permissions
  const before = flattenLimits(terms.permissions)
  const kinds = [...new Set(chosen.kinds ?? tasks.kinds)]
  const purposes = [...new Set(chosen.purposes ?? terms.purposes)]
  if (kinds.length === 0 || purposes.length === 0) throw allDeclined('revoke')
  const limits = mapLimits((name) => chosen[name] ?? before[name])
  const resourceMonitoring = chosen.resourceMonitoring ?? monitoring.resourceMonitoring
  return {
    permissions: buildPermissions(limits, kinds, { ...PROTECTIONS, resourceMonitoring }),
    purposes,
    data: [...new Set(chosen.data ?? terms.data)],
    lifetime: chosen.lifetime ?? terms.lifetime,
    maxRenewals: chosen.maxRenewals ?? terms.maxRenewals,
  }
}

/** The fewest choices that keep the requested terms within `allowed`. */
export function listLoweredTerms(asked: ConsentTerms, allowed: ConsentTerms): ConsentChoices {
  const wider = diffTerms(allowed, asked).flatMap(({ field, effect }) => (effect === 'wider' ? field : []))
  const { permissions, lifetime, maxRenewals } = allowed
  const limits = flattenLimits(permissions)
  const choices: [field: string, choice: ConsentChoices][] = [
    ...LIMIT_NAMES.map((name): [string, ConsentChoices] => [
      CONSENT_LIMIT_DEFINITIONS[name].claim,
      { [name]: limits[name] },
    ]),
    ['kinds', { kinds: common(asked.permissions.tasks.kinds, permissions.tasks.kinds) }],
    [MONITORING_FLAGS.resourceMonitoring.claim, { resourceMonitoring: false }],
    ['purpose', { purposes: common(asked.purposes, allowed.purposes) }],
    ['data', { data: common(asked.data, allowed.data) }],
    ['lifetime_ms', { lifetime }],
    ['max_renewals', { maxRenewals }],
  ]
  return Object.assign({}, ...choices.flatMap(([field, choice]) => (wider.includes(field) ? choice : [])))
}

function common<T>(own: readonly T[], choice: readonly T[] | undefined): readonly T[] {
  return choice === undefined ? own : own.filter((item) => choice.includes(item))
}

function allDeclined(remedy: 'refuse' | 'revoke'): Error {
  return consentError(
    'consent/limits',
    `every kind of work or every purpose was declined: ${remedy} it instead`,
  )
}

/** One difference between two sets of terms. */
export interface TermDifference {
  readonly field: string
  readonly before: string
  readonly after: string
  /** Whether the change allows the requester more or less. */
  readonly effect: 'wider' | 'narrower'
}

/** Lists the differences between two sets of terms. If none is marked `wider`, then `after` allows no more than `before`. */
export function diffTerms(before: ConsentTerms, after: ConsentTerms): readonly TermDifference[] {
  const found: TermDifference[] = []
  const add = (field: string, from: unknown, to: unknown, effect: TermDifference['effect']): void => {
    found.push({ field, before: String(from), after: String(to), effect })
  }
  const upTo = (field: string, from: number, to: number): void => {
    if (from !== to) add(field, from, to, to > from ? 'wider' : 'narrower')
  }
  const among = (field: string, from: readonly string[], to: readonly string[]): void => {
    for (const item of to) if (!from.includes(item)) add(field, '—', item, 'wider')
    for (const item of from) if (!to.includes(item)) add(field, item, '—', 'narrower')
  }
  const [old, now] = [before.permissions, after.permissions]
  const [limits, newLimits] = [flattenLimits(old), flattenLimits(now)]
  for (const name of LIMIT_NAMES) {
    const { claim, bound } = CONSENT_LIMIT_DEFINITIONS[name]
    const [from, to] = [limits[name], newLimits[name]]
    if (from !== to) add(claim, from, to, to > from === (bound === 'most') ? 'wider' : 'narrower')
  }
  among('kinds', old.tasks.kinds, now.tasks.kinds)
  for (const name of MONITORING_FLAG_NAMES) {
    const [from, to] = [old.monitoring[name], now.monitoring[name]]
    // Dropping a protection widens the terms, and so does adding a permission.
    const isWider = to === (MONITORING_FLAGS[name].is === 'permission')
    if (from !== to) add(MONITORING_FLAGS[name].claim, from, to, isWider ? 'wider' : 'narrower')
  }
  among('purpose', before.purposes, after.purposes)
  among('data', before.data, after.data)
  upTo('lifetime_ms', before.lifetime, after.lifetime)
  upTo('max_renewals', before.maxRenewals, after.maxRenewals)
  return found
}

/** Asserts that `child` allows no more than `parent`. @throws AskeeError `consent/widened`, naming the wider terms */
export function assertTermsWithin(child: ConsentTerms, parent: ConsentTerms): void {
  const wider = diffTerms(parent, child).filter(({ effect }) => effect === 'wider')
  if (wider.length === 0) return
  const { field, before, after } = wider[0] as TermDifference
  throw consentError('consent/widened', `${field}: expected no more than ${before}, received ${after}`, {
    fields: wider.map((difference) => difference.field),
  })
}
