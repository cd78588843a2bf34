import type { NodeStatusView } from '@askee/client'
import { HOUR } from '@askee/core/units'
import type { JSX } from 'preact'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { Icon, ShellCommand } from '../components/basics.tsx'
import { ConnectionLimitAlert } from '../components/connection-limit.tsx'
import { messages } from '../i18n/index.ts'
import { BlockedPeersNotice } from '../network/paths.tsx'
import { VolunteerWarnings } from '../volunteers/warnings.tsx'

/** Peers that were turned away try again, so a limit that still matters keeps refusing. */
const REFUSAL_NOTICE_MS = HOUR

/** The problems of this computer that its owner must act on. */
export function StatusAlerts(props: {
  status: NodeStatusView
  actions: ActionRunner
  reload(): void
}): JSX.Element {
  const { status, actions, reload } = props
  const { upgradedTo, keyAlarms = [], backups, connections, firstPeers, certificateProblem } = status
  const isTurningAway = Date.now() - (connections?.lastRefusedAt ?? 0) < REFUSAL_NOTICE_MS
  return (
    <>
      {upgradedTo !== undefined && (
        <p role="status">
          {messages.now.upgraded(upgradedTo)} <a href="#settings">{messages.nav.settings}</a>
        </p>
      )}
      {keyAlarms.length > 0 && (
        <div role="alert" class="notice alarm">
          <p class="clash">
            <Icon name="problem" size={22} />
            <b>{messages.now.keyAlarm}</b>
          </p>
          {keyAlarms.map((text) => (
            <p key={text} lang="en">
              {text}
            </p>
          ))}
          <div class="acts">
            <ActionButton
              text={messages.now.wasMe}
              actions={actions}
              act={(agent) => agent.acknowledgeKeyAlarms().then(reload)}
            />
            <ActionButton
              text={messages.now.notMe}
              actions={actions}
              act={(agent) => agent.pause({ until: 'resumed' })}
            />
          </div>
          <p>{messages.now.replaceKeys}</p>
          <ShellCommand>askee keys emergency</ShellCommand>
        </div>
      )}
      {backups !== undefined && backups.alarms.length > 0 && (
        <div role="alert">
          <p class="error">{messages.now.backupAlarm}</p>
          <ShellCommand>askee recovery status</ShellCommand>
        </div>
      )}
      {certificateProblem !== undefined && (
        <div role="alert">
          <p class="error">{messages.now.certificateAlarm}</p>
          <p lang="en">{certificateProblem}</p>
          <ShellCommand>askee serve --check</ShellCommand>
        </div>
      )}
      {status.volunteerWarnings !== undefined && <VolunteerWarnings />}
      <BlockedPeersNotice status={status} />
      {isTurningAway && <ConnectionLimitAlert connections={connections} />}
      {connections?.open === 0 && firstPeers?.some((peer) => peer.state === 'failed') && (
        <p class="error" role="status">
          {messages.now.unreachable} <a href="#network">{messages.nav.network}</a>.
        </p>
      )}
    </>
  )
}
