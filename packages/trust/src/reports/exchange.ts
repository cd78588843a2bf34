import {
  AskeeError,
  BoundedMap,
  type Clock,
  decode,
  encode,
  errorCode,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type Startable,
  type Timers,
  type Timestamp,
  type TopicName,
  type TopicRules,
} from '@askee/core'
import { SECOND } from '@askee/core/units'
import type { Identity } from '@askee/keys'
import { z } from 'zod'
import type { TrustStore } from '../api.ts'
import { createCatchUp } from '../catch-up.ts'
import type { ProofExchange } from '../proofs/exchange.ts'
import { MAX_REPORT_BYTES, signReport, verifyReport } from './report.ts'

/** Gossip topic on which requesters publish reports about volunteers that consented to being reported on. */
export const REPORTS_TOPIC: TopicName = '/askee/topic/reports/1'

const ENVELOPE_BYTES = 256
/** Interval between two reports of one observer. */
const REPORT_INTERVAL: Milliseconds = 3_600_000
const MAX_CLOCK_SKEW: Milliseconds = 300_000
/** How many observers' newest reports stay in memory, so that following one takes effect even if it cannot be asked. */
const MAX_RECENT_REPORTS = 64

/** Protocol for requesting an observer's latest report. The request is empty. */
const REPORT_PROTOCOL: ProtocolName = '/askee/trust/report/1'
export const LIMITS: ProtocolLimits = {
  maxRequestBytes: 16,
  maxResponseBytes: MAX_REPORT_BYTES + ENVELOPE_BYTES,
  ratePerSecond: 0.01,
  burst: 8,
  concurrency: 1,
}
export const responseSchema = z.object({ report: z.instanceof(Uint8Array).nullable() })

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
  readonly proofs: Pick<ProofExchange, 'publish'>
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** Publishes this node's observations of consenting volunteers, and stores the reports of others. */
export interface ReportExchange extends Startable {
  /** Publishes a report of this node's new observations at once, unless the last report is less than an hour old. */
  publishIfDue(): void
  /** Applies the last report that gossip brought from a followed observer, and asks the observer for its latest. */
  fetch(observer: NodeId): void
}

export function createReportExchange(components: ReportExchangeComponents): ReportExchange {
  const { mesh, identity, book: store, proofs, clock, timers, logger } = components
  const cleanup: (() => void)[] = []
  const catchUp = createCatchUp(components, fetchReport)
  const recent = new BoundedMap<NodeId, Uint8Array>(MAX_RECENT_REPORTS)
  let last = Number.NEGATIVE_INFINITY
  let signed: { readonly bytes: Uint8Array; readonly at: Timestamp; readonly nodes: NodeId[] } | undefined

  /** Signs a report, unless there is nothing to report. */
  function sign(): Uint8Array | undefined {
    const agreed = store.reports.agreed()
    const seen = store
      .list()
      .filter(({ node, counts }) => agreed.has(node) && (counts.right ?? 0) + (counts.wrong ?? 0) > 0)
      .map(({ node, standing }) => ({ node, evidence: standing.evidence }))
    if (seen.length === 0) return undefined
    // Two reports with one timestamp would prove that this node equivocates.
    const now = clock.now()
    const at = signed !== undefined && Math.abs(now - signed.at) < SECOND ? Math.max(now, signed.at + 1) : now
    signed = { bytes: signReport(identity, at, seen), at, nodes: seen.map(({ node }) => node) }
    return signed.bytes
  }

  /** Reuses the last report while its consents last. A fresh one for each request would reveal when each volunteer works. */
  function latest(): Uint8Array | undefined {
    const agreed = store.reports.agreed()
    if (signed === undefined || clock.now() - signed.at >= REPORT_INTERVAL) return sign()
    return signed.nodes.every((node) => agreed.has(node)) ? signed.bytes : sign()
  }

  async function publish(): Promise<void> {
    try {
      const report = sign()
      if (report === undefined) return
      last = clock.monotonic()
      await mesh.publish(REPORTS_TOPIC, report)
    } catch (error) {
      logger.debug({ error: errorText(error) }, 'the report about other computers was not published')
    }
  }

  function take(report: Uint8Array): void {
    const other = store.reports.take(report)
    if (other !== undefined) void proofs.publish('two-reports', [other, report])
  }

  async function fetchReport(observer: NodeId, signal: AbortSignal): Promise<void> {
    const { maxResponseBytes } = LIMITS
    const gossiped = recent.get(observer)
    if (gossiped !== undefined) take(gossiped)
    try {
      const response = await mesh.request(observer, REPORT_PROTOCOL, new Uint8Array(), {
        signal,
        maxResponseBytes,
      })
      const { report } = decode(response, responseSchema, maxResponseBytes)
      // A report from the future would block all later ones.
      if (report !== null && verifyReport(report, observer).at <= clock.now() + MAX_CLOCK_SKEW) take(report)
    } catch (error) {
      // Observers up to version 0.5.0 only gossip their reports.
      if (errorCode(error) !== 'mesh/unsupported-protocol') throw error
    }
  }

  const publishIfDue: ReportExchange['publishIfDue'] = () => {
    if (clock.monotonic() - last >= REPORT_INTERVAL) void publish()
  }
  return {
    fetch: (observer) => void catchUp.ask(observer),
    async start() {
      cleanup.push(
        mesh.subscribe(REPORTS_TOPIC, ({ from, body }) => {
          if (from === mesh.self) return
          recent.set(from, new Uint8Array(body))
          take(body)
        }),
        mesh.handle(REPORT_PROTOCOL, LIMITS, async () => encode({ report: latest() ?? null })),
        timers.every(REPORT_INTERVAL, () => void publish()),
      )
    },
    publishIfDue,
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      await catchUp.stop()
    },
  }
}
