import {
  AskeeError,
  type Clock,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type Startable,
  type Timers,
  type TopicName,
  type TopicRules,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import type { TrustStore } from '../api.ts'
import type { ProofExchange } from '../proofs/exchange.ts'
import { MAX_REPORT_BYTES, signReport, verifyReport } from './report.ts'

/** Gossip topic on which requesters publish reports about volunteers that consented to being reported on. */
export const REPORTS_TOPIC: TopicName = '/askee/topic/reports/1'

const ENVELOPE_BYTES = 256
/** Interval between two reports of one observer. */
const REPORT_INTERVAL: Milliseconds = 3_600_000
const MAX_CLOCK_SKEW: Milliseconds = 300_000

/**
 * Returns the gossip topic for reports with its validation rules, to pass to the mesh when the mesh is created. A node may
 * publish only its own reports. Stale and future-dated reports are dropped.
 */
export function createReportTopicRules(clock: Clock): ReadonlyMap<TopicName, TopicRules> {
  const rules: TopicRules = {
    maxBytes: MAX_REPORT_BYTES + ENVELOPE_BYTES,
    // About a thousand requesters, each reporting once an hour.
    expectedRatePerSecond: 0.3,
    authorRatePerSecond: 2000 / REPORT_INTERVAL,
    authorBurst: 3,
    validate: ({ from, body }) => {
      try {
        const { at } = verifyReport(body, from)
        return Math.abs(clock.now() - at) <= MAX_CLOCK_SKEW ? 'accept' : 'ignore'
      } catch (error) {
        if (error instanceof AskeeError) return 'reject'
        throw error
      }
    },
  }
  return new Map([[REPORTS_TOPIC, rules]])
}

export interface ReportExchangeComponents {
  readonly mesh: Mesh
  readonly identity: Identity
  readonly book: Pick<TrustStore, 'reports' | 'list'>
  readonly proofs: Pick<ProofExchange, 'tell'>
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** Publishes this node's observations of consenting volunteers, and stores the reports of others. */
export interface ReportExchange extends Startable {
  /** Publishes a report of this node's new observations at once, unless the last report is less than an hour old. */
  news(): void
}

export function createReportExchange(components: ReportExchangeComponents): ReportExchange {
  const { mesh, identity, book: store, proofs, clock, timers, logger } = components
  const cleanup: (() => void)[] = []
  let last = Number.NEGATIVE_INFINITY

  const publish = async (): Promise<void> => {
    const agreed = store.reports.agreed()
    const seen = store
      .list()
      .filter(({ node, counts }) => agreed.has(node) && (counts.right ?? 0) + (counts.wrong ?? 0) > 0)
      .map(({ node, standing }) => ({ node, evidence: standing.evidence }))
    if (seen.length === 0) return
    last = clock.monotonic()
    try {
      await mesh.publish(REPORTS_TOPIC, signReport(identity, clock.now(), seen))
    } catch (error) {
      logger.debug({ error: errorText(error) }, 'the report about other nodes was not published')
    }
  }

  return {
    async start() {
      cleanup.push(
        mesh.subscribe(REPORTS_TOPIC, ({ from, body }) => {
          if (from === mesh.self) return
          const other = store.reports.take(body)
          if (other !== undefined) void proofs.tell('two-reports', [other, body])
        }),
        timers.every(REPORT_INTERVAL, () => void publish()),
      )
    },
    news() {
      if (clock.monotonic() - last >= REPORT_INTERVAL) void publish()
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
    },
  }
}
