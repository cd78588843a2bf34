import type { Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import { parseEntry } from '../entry.ts'
import type { AuditLog } from '../log.ts'
import { createEventLoopYielder, type EventLoopYielder, type YielderComponents } from '../yielder.ts'
import { DAY_MS, findExpiredContents } from './expired.ts'
import { findMissingHolds } from './holds.ts'
import { type ComplianceProfile, findRetentionRule, type RetentionJurisdiction } from './profile.ts'
import { isEventErased, scanContentRows, scanEntryRows } from './scan.ts'

export interface ComplianceFinding {
  readonly code:
    | 'compliance/kept-too-long'
    | 'compliance/gone-too-early'
    | 'compliance/evidence-missing'
    | 'compliance/erasure-overdue'
    | 'compliance/hold-missing'
  readonly rule: string
  /**
   * How many log entries violate the rule. If the violation is that a required event never happened, `count` is 0, and `first`
   * and `last` are null.
   */
  readonly count: number
  readonly first: number | null
  readonly last: number | null
  readonly text: string
}

export interface ComplianceCheckComponents extends YielderComponents {
  readonly log: AuditLog
  readonly database: Database
}

/**
 * The `action` of the audit event that records a person's erasure request. Carrying out the request makes this event unreadable
 * too.
 */
export const ERASURE_REQUESTED_ACTION = 'erasure.requested'

interface CheckContext {
  readonly log: AuditLog
  readonly database: Database
  readonly yielder: EventLoopYielder
}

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
  const context = { ...checked, yielder: createEventLoopYielder(checked) }
  const found = [
    ...(await keptTooLong(context, profile, now, region)),
    ...(await removedTooEarly(context, profile, now, region)),
  ]
  for (const rule of profile.evidence) found.push(...(await missingEvidence(context, rule, now)))
  return [
    ...found,
    ...(await overdueErasures(context, profile, now)),
    ...(await missingHoldFindings(context)),
  ]
}

/** Finds legal holds that are active according to the audit log, but not according to the database's table of holds. */
async function missingHoldFindings(context: CheckContext): Promise<ComplianceFinding[]> {
  const tally = new Tally()
  for (const { index } of await findMissingHolds(context)) tally.add(index)
  const text =
    'some legal holds were never released but are not in force: place them again (askee audit hold), then release each missing hold by its number'
  return tally.count === 0 ? [] : [finding('compliance/hold-missing', 'legal-hold', tally, text)]
}

/** Counts the entries that violate a rule, and remembers the first and last index. */
class Tally {
  count = 0
  first: number | null = null
  last: number | null = null

  add(index: number): void {
    this.first ??= index
    this.last = index
    this.count++
  }
}

class Tallies extends Map<string, Tally> {
  of(rule: string): Tally {
    const tally = this.get(rule) ?? new Tally()
    this.set(rule, tally)
    return tally
  }
}

function finding(
  code: ComplianceFinding['code'],
  rule: string,
  { count, first, last }: Tally,
  text: string,
): ComplianceFinding {
  return { code, rule, count, first, last, text }
}

async function keptTooLong(
  context: CheckContext,
  profile: ComplianceProfile,
  now: Timestamp,
  region: RetentionJurisdiction,
): Promise<ComplianceFinding[]> {
  const late = new Tallies()
  for await (const { rule, index } of findExpiredContents(context, profile, now, region))
    late.of(rule.name).add(index)
  return [...late].map(([name, tally]) => {
    const days = profile.retention.find((rule) => rule.name === name)?.mostDays
    return finding('compliance/kept-too-long', name, tally, `held for more than ${days} days`)
  })
}

/**
 * Finds event contents that were removed before their minimum retention period ended. Erased contents are not reported if the
 * profile grants a right to erasure.
 */
async function removedTooEarly(
  { log, database, yielder }: CheckContext,
  profile: ComplianceProfile,
  now: Timestamp,
  region: RetentionJurisdiction,
): Promise<ComplianceFinding[]> {
  const early = new Tallies()
  for await (const { idx, entry: bytes, subject } of scanEntryRows(database, yielder)) {
    const { at, action } = parseEntry(Uint8Array.from(bytes))
    const rule = findRetentionRule(profile, action, region)
    if (rule === undefined || at <= now - rule.leastDays * DAY_MS) continue
    if (subject !== null && profile.erasure !== null) continue
    await yielder.spend(1)
    if (subject !== null && !isEventErased(log, idx)) continue
    early.of(rule.name).add(idx)
  }
  return [...early].map(([name, tally]) => {
    const days = profile.retention.find((rule) => rule.name === name)?.leastDays
    return finding('compliance/gone-too-early', name, tally, `removed before ${days} days had passed`)
  })
}

async function missingEvidence(
  context: CheckContext,
  rule: ComplianceProfile['evidence'][number],
  now: Timestamp,
): Promise<ComplianceFinding[]> {
  const { log, database } = context
  const missing = (tally: Tally, text: string) =>
    finding('compliance/evidence-missing', rule.name, tally, text)
  if (rule.kind === 'before') {
    const tally = await missingPrerequisites(context, rule)
    return tally.count === 0 ? [] : [missing(tally, `${rule.act} without ${rule.needs} before it`)]
  }
  const since = now - rule.days * DAY_MS
  if (log.size() === 0) return []
  if (rule.kind === 'every') {
    const done = database
      .prepare('SELECT 1 FROM audit_contents WHERE action = ? AND at >= ? LIMIT 1')
      .get(rule.act, since)
    const young = parseEntry(log.prove(0).entry).at >= since
    return young || done !== undefined
      ? []
      : [missing(new Tally(), `no ${rule.act} in the last ${rule.days} days`)]
  }
  const old = await notCosigned(context, since)
  return old.count === 0 ? [] : [missing(old, `older than ${rule.days} days and not cosigned`)]
}

/** Finds audit events that lack a required earlier event, such as the use of a consent that was never granted. */
async function missingPrerequisites(
  { database, yielder }: CheckContext,
  { act, needs }: { act: string; needs: string },
): Promise<Tally> {
  const before = database.prepare(
    'SELECT 1 FROM audit_contents WHERE action = ? AND subject = ? AND idx < ? LIMIT 1',
  )
  const tally = new Tally()
  for await (const { idx, action, subject } of scanContentRows(database, yielder)) {
    if (action !== act) continue
    await yielder.spend(1)
    if (before.get(needs, subject, idx) === undefined) tally.add(idx)
  }
  return tally
}

/** Finds the log entries written before `since` that no cosigned checkpoint covers. */
async function notCosigned({ database, yielder }: CheckContext, since: Timestamp): Promise<Tally> {
  const covered = database.prepare('SELECT max(size) FROM audit_cosignatures').pluck().get() as number | null
  const tally = new Tally()
  for await (const { idx, entry } of scanEntryRows(database, yielder, covered ?? 0)) {
    if (parseEntry(Uint8Array.from(entry)).at >= since) break
    tally.add(idx)
  }
  return tally
}

/**
 * Finds erasure requests that were not carried out by their deadline. An erasure makes its own request unreadable, so every
 * request that can still be read is still open.
 */
async function overdueErasures(
  { log, database, yielder }: CheckContext,
  { erasure }: ComplianceProfile,
  now: Timestamp,
): Promise<ComplianceFinding[]> {
  if (erasure === null) return []
  const overdue = new Tally()
  for await (const { idx, action, at, isHeld } of scanContentRows(database, yielder)) {
    if (action !== ERASURE_REQUESTED_ACTION || isHeld === 1 || at >= now - erasure.withinDays * DAY_MS)
      continue
    await yielder.spend(1)
    if (!isEventErased(log, idx)) overdue.add(idx)
  }
  const text = `erasure was requested but not done within ${erasure.withinDays} days`
  return overdue.count === 0 ? [] : [finding('compliance/erasure-overdue', 'erasure', overdue, text)]
}
