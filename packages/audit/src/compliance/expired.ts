import type { Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type { AuditLog } from '../log.ts'
import type { EventLoopYielder } from '../yielder.ts'
import {
  type ComplianceProfile,
  findRetentionRule,
  type RetentionJurisdiction,
  type RetentionRule,
  regionSchema,
} from './profile.ts'
import { scanContentRows, tryReadEvent } from './scan.ts'

export const DAY_MS = 86_400_000

/** A log entry whose content is older than its retention rule allows. */
export interface ExpiredEventContent {
  readonly rule: RetentionRule
  readonly index: number
}

/** Yields, in log order, the entries whose contents have expired. Skips contents that are erased or under legal hold. */
export async function* findExpiredContents(
  { log, database, yielder }: { log: AuditLog; database: Database; yielder: EventLoopYielder },
  profile: ComplianceProfile,
  now: Timestamp,
  region: RetentionJurisdiction,
): AsyncGenerator<ExpiredEventContent> {
  const shortestRetention = Math.min(
    ...profile.retention.map(({ mostDays }) => mostDays ?? Number.POSITIVE_INFINITY),
  )
  if (shortestRetention === Number.POSITIVE_INFINITY) return
  for await (const { idx, action, at, isHeld } of scanContentRows(database, yielder)) {
    if (isHeld === 1 || at >= now - shortestRetention * DAY_MS) continue
    await yielder.spend(1)
    const event = tryReadEvent(log, idx)
    if (event === 'erased' || event === 'purged') continue
    const stated = event === 'damaged' ? undefined : event.content.region
    const rule = findRetentionRule(profile, action, regionOf(stated, region))
    if (rule?.mostDays == null || at >= now - rule.mostDays * DAY_MS) continue
    yield { rule, index: idx }
  }
}

/** Returns the region that an event names (`stated`) if it is valid, and otherwise the default `region`. */
function regionOf(stated: unknown, region: RetentionJurisdiction): RetentionJurisdiction {
  const parsed = regionSchema.safeParse(stated)
  return parsed.success ? parsed.data : region
}
