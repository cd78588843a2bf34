import type { RevocationExchange } from '@askee/consent'
import { MAX_CONSENT_LIFETIME_MS } from '@askee/consent/terms'
import {
  type Clock,
  decode,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
} from '@askee/core'
import { DAY, MINUTE } from '@askee/core/units'
import type { InvitationService } from '@askee/discovery'
import type { Requester } from '@askee/requester'
import {
  CONSENT_PERIOD_LIMITS,
  CONSENT_PERIOD_PROTOCOL,
  consentPeriodSchema,
} from '../consents/period-protocol.ts'
import type { VolunteerRoster } from './roster.ts'

/** The interval between checks, and so the time in which a volunteer must answer one. */
const CHECK_PERIOD: Milliseconds = 5 * MINUTE
/** The lifetime of a trial, which is the shortest consent that the window gives. The delay doubles with each check. */
const FIRST_CHECK_DELAY: Milliseconds = 10 * MINUTE
const MAX_CHECK_DELAY: Milliseconds = DAY

export interface AgreementTrackerComponents {
  readonly roster: Pick<
    VolunteerRoster,
    'recordAgreement' | 'recordPeriod' | 'endAgreement' | 'isConsentUnknown'
  >
  readonly requester: Pick<Requester, 'onApplication' | 'requestApplication'>
  readonly revocationExchange: Pick<RevocationExchange, 'onDelivered'>
  readonly invitations: Pick<InvitationService, 'hasIssued'>
  readonly mesh: Pick<Mesh, 'handle' | 'onPeer'>
  readonly clock: Clock
  readonly timers: Timers
}

interface Check {
  delay: Milliseconds
  /** On the monotonic clock. */
  dueAt: Milliseconds
  isUnanswered: boolean
}

/**
 * Adds volunteers to the roster as soon as they agree. Agents and tabs apply to a project when they connect, but only while they
 * have a live consent for it. The token itself arrives only with an offer for a job. Until then, agents report when it expires.
 * Any other end shows in a delivered revocation, or in an unanswered request for an application.
 */
export function createAgreementTracker(components: AgreementTrackerComponents): Startable {
  const { roster, requester, revocationExchange, invitations, mesh, clock, timers } = components
  /** The connected volunteers whose token is unknown. */
  const checks = new Map<NodeId, Check>()
  const cleanup: (() => void)[] = []

  function recordApplication(node: NodeId): void {
    // Any peer can apply, so a computer that has invited nobody stores no applicant.
    if (!invitations.hasIssued()) return
    roster.recordAgreement(node)
    const delay = checks.get(node)?.delay ?? FIRST_CHECK_DELAY
    checks.set(node, { delay, dueAt: clock.monotonic() + delay, isUnanswered: false })
  }

  function recordPeriod(node: NodeId, body: Uint8Array): void {
    const period = decode(body, consentPeriodSchema, CONSENT_PERIOD_LIMITS.maxRequestBytes)
    // The roster stores a record until its consent has ended. The extra day allows for a clock that is ahead.
    if (period.until <= clock.now() + MAX_CONSENT_LIFETIME_MS + DAY) roster.recordPeriod(node, period)
  }

  function recordRevocation(node: NodeId): void {
    if (!roster.isConsentUnknown(node)) return
    roster.endAgreement(node)
    // The revocation may concern an earlier consent, and then the volunteer applies again.
    requester.requestApplication(node)
  }

  function runChecks(): void {
    for (const [node, check] of checks) {
      if (check.isUnanswered) roster.endAgreement(node)
      if (!roster.isConsentUnknown(node)) checks.delete(node)
      else if (clock.monotonic() >= check.dueAt) {
        check.isUnanswered = true
        check.delay = Math.min(MAX_CHECK_DELAY, 2 * check.delay)
        requester.requestApplication(node)
      }
    }
  }

  function trackConnection(node: NodeId, state: 'connected' | 'disconnected'): void {
    if (state === 'disconnected') checks.delete(node)
    else if (roster.isConsentUnknown(node) && !checks.has(node)) {
      const dueAt = clock.monotonic() + FIRST_CHECK_DELAY
      checks.set(node, { delay: FIRST_CHECK_DELAY, dueAt, isUnanswered: false })
    }
  }

  return {
    async start() {
      cleanup.push(
        requester.onApplication(recordApplication),
        revocationExchange.onDelivered(recordRevocation),
        mesh.onPeer(trackConnection),
        mesh.handle(CONSENT_PERIOD_PROTOCOL, CONSENT_PERIOD_LIMITS, async ({ from, body }) => {
          recordPeriod(from, body)
          return new Uint8Array()
        }),
        timers.every(CHECK_PERIOD, runChecks),
      )
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      checks.clear()
    },
  }
}
