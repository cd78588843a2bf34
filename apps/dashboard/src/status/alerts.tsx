import type { ExpiryView, NodeStatusView } from '@askee/client'
import { HOUR } from '@askee/core/units'
import type { JSX } from 'preact'
import { ShellCommand } from '../components/basics.tsx'
import { ConnectionLimitAlert } from '../components/connection-limit.tsx'
import { messages } from '../i18n/index.ts'
import { BlockedPeersNotice } from '../network/paths.tsx'
import { VolunteerWarnings } from '../volunteers/warnings.tsx'

/** Peers that were turned away try again, so a limit that still matters keeps refusing. */
const REFUSAL_NOTICE_MS = HOUR

/** The problems of this computer that its owner must act on, other than alarms. */
export function StatusAlerts({ status }: { status: NodeStatusView }): JSX.Element {
  const { upgradedTo, connections, firstPeers, certificateProblem } = status
  const isTurningAway = Date.now() - (connections.lastRefusedAt ?? 0) < REFUSAL_NOTICE_MS
  return (
    <>
      {upgradedTo !== undefined && (
        <p role="status">
          {messages.now.upgraded(upgradedTo)} <a href="#settings">{messages.nav.settings}</a>
        </p>
      )}
      {certificateProblem !== undefined && (
        <div role="alert">
          <p class="error">{messages.now.certificateAlarm}</p>
          <p lang="en">{certificateProblem}</p>
          <ShellCommand>askee serve --check</ShellCommand>
        </div>
      )}
      {status.expiries.map((expiry) => (
        <ExpiryAlert key={expiry.id} expiry={expiry} />
      ))}
      {status.volunteerWarnings !== undefined && <VolunteerWarnings />}
      <BlockedPeersNotice status={status} />
      {isTurningAway && <ConnectionLimitAlert connections={connections} />}
      {connections.open === 0 && firstPeers.some((peer) => peer.state === 'failed') && (
        <p class="error" role="status">
          {messages.now.unreachable} <a href="#network">{messages.nav.network}</a>.
        </p>
      )}
    </>
  )
}

/** This computer's own consents have notices with buttons instead. */
function ExpiryAlert({ expiry }: { expiry: ExpiryView }): JSX.Element | null {
  const { kind, at, count, hasExpired, message } = expiry
  const text = messages.now.expiries
  if (kind === 'consent') return null
  if (kind === 'volunteer-consents')
    return (
      <p class="notice" role="status">
        {hasExpired ? text.expiredConsents(count) : text.consents({ count, at })}
      </p>
    )
  if (kind === 'invitation')
    return (
      <p class="notice" role="status">
        {text.invitation(at)}
      </p>
    )
  return (
    <div class="notice" role="status">
      <p>{text.other(at)}</p>
      <p lang="en">{message}</p>
    </div>
  )
}
