import type { Timestamp } from '@askee/core'
import { DAY } from '@askee/core/units'
import type { Database } from '@askee/store'
import { parseEntry } from '../entry.ts'
import type { AuditLog } from '../log.ts'
import { createEventLoopYielder, type YielderComponents } from '../yielder.ts'
import { findMissingHolds } from './holds.ts'
import { type ComplianceProfile, findRetentionRule, type RetentionJurisdiction } from './profile.ts'
import {
  findExpiredContents,
  isEventErased,
  type ProfileScan,
  scanContentRows,
  scanEntryRows,
} from './scan.ts'

export interface ComplianceFinding {
  readonly code:
    | 'compliance/kept-too-long'
    | 'compliance/gone-too-early'
    | 'compliance/evidence-missing'
    | 'compliance/erasure-overdue'
    | 'compliance/hold-missing'
  readonly rule: string
  /** How many entries violate the rule. If a required event never happened, it is 0, and `first` and `last` are null. */
  readonly count: number
  readonly first: number | null
  readonly last: number | null
  readonly text: string
}

export interface ComplianceCheckComponents extends YielderComponents {
  readonly log: AuditLog
  readonly database: Database
}

/** The action that records a person's erasure request. Carrying out the request makes this event unreadable too. */
export const ERASURE_REQUESTED_ACTION = 'erasure.requested'

/**
 * Checks the audit log against a compliance profile at the time `now`. The check takes about 30 µs per event. It reads the log
 * page by page, yields to the event loop between pages, and keeps no event in memory.
 * @param region the region to assume for events that name none
 */
export async function checkCompliance(
  checked: ComplianceCheckComponents,
  profile: ComplianceProfile,
  { now, region }: { now: Timestamp; region: RetentionJurisdiction },
): Promise<ComplianceFinding[]> {
  const scan = { ...checked, profile, now, region, yielder: createEventLoopYielder(checked) }
  const found = [...(await keptTooLong(scan)), ...(await removedTooEarly(scan))]
  for (const rule of profile.evidence) found.push(...(await missingEvidence(scan, rule)))
  return [...found, ...(await overdueErasures(scan)), ...(await missingHolds(scan))]
}

/** Counts, for each rule, the entries that violate it, and remembers the first and last index. */
class Violations {
  readonly #byRule = new Map<string, { count: number; first: number; last: number }>()

  add(rule: string, index: number): void {
    const { count = 0, first = index } = this.#byRule.get(rule) ?? {}
    this.#byRule.set(rule, { count: count + 1, first, last: index })
  }

  findings(code: ComplianceFinding['code'], textOf: (rule: string) => string): ComplianceFinding[] {
    return [...this.#byRule].map(([rule, entries]) => ({ code, rule, ...entries, text: textOf(rule) }))
  }
}

/** Finds legal holds that are active according to the audit log, but not according to the database's table of holds. */
async function missingHolds(scan: ProfileScan): Promise<ComplianceFinding[]> {
  const missing = new Violations()
  for (const { index } of await findMissingHolds(scan)) missing.add('legal-hold', index)
  const text =
    'some legal holds were never released but are not in force: place them again (askee audit hold), then release each missing hold by its number'
  return missing.findings('compliance/hold-missing', () => text)
}

async function keptTooLong(scan: ProfileScan): Promise<ComplianceFinding[]> {
  const late = new Violations()
  for await (const { rule, index } of findExpiredContents(scan)) late.add(rule, index)
  const days = (name: string) => scan.profile.retention.find((rule) => rule.name === name)?.mostDays
  return late.findings('compliance/kept-too-long', (name) => `held for more than ${days(name)} days`)
}

/** Finds contents that were removed before their minimum retention ended, except erased ones if there is a right to erasure. */
async function removedTooEarly(scan: ProfileScan): Promise<ComplianceFinding[]> {
  const { log, yielder, profile, now, region } = scan
  const early = new Violations()
  for await (const { idx, entry, subject } of scanEntryRows(scan)) {
    const { at, action } = parseEntry(Uint8Array.from(entry))
    const rule = findRetentionRule(profile, action, region)
    if (rule === undefined || at <= now - rule.leastDays * DAY) continue
    if (subject !== null && profile.erasure !== null) continue
    await yielder.spend(1)
    if (subject === null || isEventErased(log, idx)) early.add(rule.name, idx)
  }
  const days = (name: string) => profile.retention.find((rule) => rule.name === name)?.leastDays
  return early.findings('compliance/gone-too-early', (name) => `removed before ${days(name)} days had passed`)
}

async function missingEvidence(
  scan: ProfileScan,
  rule: ComplianceProfile['evidence'][number],
): Promise<ComplianceFinding[]> {
  const { log, database, yielder, now } = scan
  const code = 'compliance/evidence-missing'
  const missing = new Violations()
  if (rule.kind === 'before') {
    const sql = 'SELECT 1 FROM audit_contents WHERE action = ? AND subject = ? AND idx < ? LIMIT 1'
    const prerequisite = database.prepare(sql)
    for await (const { idx, action, subject } of scanContentRows(scan)) {
      if (action !== rule.act) continue
      await yielder.spend(1)
      if (prerequisite.get(rule.needs, subject, idx) === undefined) missing.add(rule.name, idx)
    }
    return missing.findings(code, () => `${rule.act} without ${rule.needs} before it`)
  }
  const since = now - rule.days * DAY
  if (log.size() === 0) return []
  if (rule.kind === 'every') {
    const recent = database.prepare('SELECT 1 FROM audit_contents WHERE action = ? AND at >= ? LIMIT 1')
    const isDone = recent.get(rule.act, since) !== undefined
    if (parseEntry(log.prove(0).entry).at >= since || isDone) return []
    const text = `no ${rule.act} in the last ${rule.days} days`
    return [{ code, rule: rule.name, count: 0, first: null, last: null, text }]
  }
  const cosigned = database.prepare('SELECT max(size) FROM audit_cosignatures').pluck().get() as number | null
  for await (const { idx, entry } of scanEntryRows(scan, cosigned ?? 0)) {
    if (parseEntry(Uint8Array.from(entry)).at >= since) break
    missing.add(rule.name, idx)
  }
  return missing.findings(code, () => `older than ${rule.days} days and not cosigned`)
}

/** Finds erasure requests past their deadline. An erasure makes its own request unreadable, so a readable one is still open. */
async function overdueErasures(scan: ProfileScan): Promise<ComplianceFinding[]> {
  const { log, yielder, profile, now } = scan
  if (profile.erasure === null) return []
  const { withinDays } = profile.erasure
  const overdue = new Violations()
  for await (const { idx, action, at, isHeld } of scanContentRows(scan)) {
    if (action !== ERASURE_REQUESTED_ACTION || isHeld === 1 || at >= now - withinDays * DAY) continue
    await yielder.spend(1)
    if (!isEventErased(log, idx)) overdue.add('erasure', idx)
  }
  const text = `erasure was requested but not done within ${withinDays} days`
  return overdue.findings('compliance/erasure-overdue', () => text)
}
