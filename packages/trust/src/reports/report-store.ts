import { type Clock, confirmedTime, type Milliseconds, type NodeId, type Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import type { Evidence } from '../evidence.ts'
import { aggregateCommittees } from './aggregate.ts'
import { type Report, verifyReport } from './report.ts'

/** How long a report stays valid. */
const REPORT_LIFETIME: Milliseconds = 2 * 24 * 3_600_000

/** A consent that allows reporting a node's reliability to others. */
export interface ReliabilityReportingConsent {
  readonly consent: string
  readonly expires: Timestamp
  /** Whether it also allows zone notices. Default: false. */
  readonly allowsNotices?: boolean
}

/** The current reports of all trusted observers. */
export interface ReportSnapshot {
  readonly observers: number
  /** The aggregated evidence about one node. */
  of(node: NodeId): Evidence
}

/** Stores the newest report of each trusted observer, and which nodes this node may report on. */
export interface ReportStore {
  /**
   * Stores a report from a trusted observer, replacing that observer's older one.
   * @returns the observer's stored report if it conflicts with this one: same timestamp, different content
   */
  take(bytes: Uint8Array): Uint8Array | undefined
  /** Returns a snapshot of the valid reports. Reuse it for many nodes, because filtering the observers is costly. */
  snapshot(): ReportSnapshot
  /** Records a node's consent to being reported on, or removes it if null. */
  agree(node: NodeId, agreement: ReliabilityReportingConsent | null): void
  /** Stops allowing reports about a node, if `consent` is the consent that allowed them. */
  withdraw(node: NodeId, consent: string): void
  /** The nodes that this node may report on. */
  agreed(): ReadonlySet<NodeId>
  allowsNotices(node: NodeId): boolean
}

/**
 * Opens the report store in a database that was opened with `TRUST_MIGRATIONS`.
 * @param trusted the nodes whose reports count. Only correct results earn trust, so fake reporters cost an attacker work.
 * @param followed the requesters whose reports count by the choice of the user or the fleet
 * @param onChange called after a report has been stored
 */
export function openReportStore(
  database: Database,
  clock: Clock,
  trusted: ReadonlySet<NodeId>,
  followed: ReadonlySet<NodeId>,
  onChange: () => void,
): ReportStore {
  const selectAll = database.prepare('SELECT bytes FROM reports').pluck()
  const put = database.prepare('INSERT OR REPLACE INTO reports (observer, at, bytes) VALUES (?, ?, ?)')
  const deleteOld = database.prepare('DELETE FROM reports WHERE at < ?')
  const putAgreement = database.prepare(
    // Every offer repeats the agreement, which must not cost a disk write.
    `INSERT INTO agreements (node, consent, expires, notices) VALUES (?, ?, ?, ?)
     ON CONFLICT (node) DO UPDATE SET consent = excluded.consent, expires = excluded.expires, notices = excluded.notices
     WHERE consent != excluded.consent OR expires != excluded.expires`,
  )
  const dropAgreement = database.prepare('DELETE FROM agreements WHERE node = ?')
  const dropConsent = database.prepare('DELETE FROM agreements WHERE node = ? AND consent = ?')
  const selectAgreed = database.prepare('SELECT node FROM agreements WHERE expires > ?').pluck()
  const selectAgreement = database.prepare(
    'SELECT 1 FROM agreements WHERE node = ? AND expires > ? AND notices',
  )
  const latest = new Map<NodeId, { readonly report: Report; readonly bytes: Uint8Array }>()
  for (const row of selectAll.all() as Uint8Array[]) {
    const bytes = Uint8Array.from(row)
    const report = verifyReport(bytes)
    latest.set(report.observer, { report, bytes })
  }
  const snapshot: ReportStore['snapshot'] = () => {
    const now = clock.now()
    const reports = [...latest.values()]
      .map(({ report }) => report)
      .filter(({ at }) => at > now - REPORT_LIFETIME)
    const committees = {
      followed: reports.filter(({ observer }) => followed.has(observer)),
      trusted: reports.filter(({ observer }) => trusted.has(observer) && !followed.has(observer)),
    }
    const observers = committees.followed.length + committees.trusted.length
    return { observers, of: (node) => aggregateCommittees(node, committees, now) }
  }
  return {
    take(bytes) {
      const report = verifyReport(bytes)
      const { observer, at } = report
      const before = latest.get(observer)
      if (!trusted.has(observer) && !followed.has(observer)) return undefined
      if (before !== undefined && before.report.at >= at) {
        return before.report.at === at && Buffer.compare(before.bytes, bytes) !== 0 ? before.bytes : undefined
      }
      const oldest = confirmedTime(clock) - REPORT_LIFETIME
      for (const [name, { report: old }] of latest) if (old.at < oldest) latest.delete(name)
      deleteOld.run(oldest)
      latest.set(observer, { report, bytes })
      onChange()
      put.run(observer, at, bytes)
      return undefined
    },
    snapshot,
    agree(node, agreement) {
      if (agreement === null) dropAgreement.run(node)
      else putAgreement.run(node, agreement.consent, agreement.expires, agreement.allowsNotices ? 1 : 0)
    },
    withdraw: (node, consent) => void dropConsent.run(node, consent),
    allowsNotices: (node) => selectAgreement.get(node, clock.now()) !== undefined,
    agreed: () => new Set(selectAgreed.all(clock.now()) as NodeId[]),
  }
}
