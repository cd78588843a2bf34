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
import type { TrustBook } from '../book.ts'
import type { ProofExchange } from '../proofs/exchange.ts'
import { MAX_REPORT_BYTES, openReport, signReport } from './report.ts'

/** Where requesters tell what they saw of volunteers who agreed to it. */
export const REPORTS_TOPIC: TopicName = '/askee/topic/reports/1'

const ENVELOPE = 256
/** Between two reports of one observer. */
const PERIOD: Milliseconds = 3_600_000
/** Clocks may differ. */
const MAX_AHEAD: Milliseconds = 300_000

/** The topic of reports with its rules, to be declared when the mesh is made. Each tells its own alone; what is old or of the future goes no further. */
export function reportTopics(clock: Clock): ReadonlyMap<TopicName, TopicRules> {
  const rules: TopicRules = {
    maxBytes: MAX_REPORT_BYTES + ENVELOPE,
    // Of a thousand requesters.
    expectedRatePerSecond: 0.3,
    authorRatePerSecond: 2000 / PERIOD,
    authorBurst: 3,
    validate: ({ from, body }) => {
      try {
        const { at } = openReport(body, from)
        return Math.abs(clock.now() - at) <= MAX_AHEAD ? 'accept' : 'ignore'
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
  readonly book: Pick<TrustBook, 'reports' | 'list'>
  readonly proofs: Pick<ProofExchange, 'tell'>
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** Tells others what this node saw of those who agreed to it, and keeps what others tell. */
export interface ReportExchange extends Startable {
  /** Something was seen: it is told now, or with the next report an hour after the last. */
  news(): void
}

export function createReportExchange(components: ReportExchangeComponents): ReportExchange {
  const { mesh, identity, book, proofs, clock, timers, logger } = components
  const cleanup: (() => void)[] = []

  let last = Number.NEGATIVE_INFINITY

  const tell = async (): Promise<void> => {
    const agreed = book.reports.agreed()
    const seen = book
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
          const other = book.reports.take(body)
          if (other !== undefined) void proofs.tell('two-reports', [other, body])
        }),
        timers.every(PERIOD, () => void tell()),
      )
    },
    news() {
      if (clock.monotonic() - last >= PERIOD) void tell()
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
    },
  }
}
