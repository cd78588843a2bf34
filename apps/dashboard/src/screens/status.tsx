import { isWaitingInvitation } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery, useStatus } from '../agent/connection.ts'
import { useActionRunner } from '../components/actions.tsx'
import { Caption, ErrorAlert, Headline, ListSection, Loading, Section } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { Timeline } from '../components/timeline.tsx'
import { OwnTransfers } from '../components/transfers.tsx'
import { messages, requesterName } from '../i18n/index.ts'
import { pairingMessages } from '../i18n/pairing.ts'
import { describeActivity } from '../i18n/status-text.ts'
import { ProjectHomes } from '../project/helped.tsx'
import { RecoveryCodeSection } from '../recovery/code.tsx'
import { RestoreOffer } from '../recovery/form.tsx'
import { AdmissionNotices } from '../status/admission.tsx'
import { StatusAlerts } from '../status/alerts.tsx'
import { RuleSwitches, WorkControls } from '../status/controls.tsx'
import { DamageAlert } from '../status/damage.tsx'
import { ExpiryNotices } from '../status/expiry.tsx'
import { HardwareShare } from '../status/hardware.tsx'
import { NewVersionNotice } from './new-version.tsx'

export function StatusScreen(): JSX.Element {
  const state = useAgentQuery((agent) => agent.state())
  const status = useStatus()
  const activity = useAgentQuery((agent) => agent.activity())
  const { value: consents, error, reload } = useAgentQuery((agent) => agent.consents('all'))
  const act = useActionRunner()
  if (state.value === undefined || consents === undefined) return <Loading error={state.error ?? error} />
  const isNew = consents.every(({ textDigest }) => textDigest === null)
  const waiting = consents.filter((consent) => isWaitingInvitation(consent, Date.now()))
  const isUnused = state.value.state === 'unused'
  const text = messages.now
  const { say, because } = describeActivity(state.value, messages, messages.quoted)
  return (
    <>
      {isNew && isUnused ? (
        <Headline say={text.hello} because={text.welcome} />
      ) : (
        <Headline say={say} because={because} />
      )}
      {state.value.damage && <DamageAlert damage={state.value.damage} actions={act} reload={state.reload} />}
      {status.value !== undefined && (
        <StatusAlerts status={status.value} actions={act} reload={status.reload} />
      )}
      <ExpiryNotices actions={act} />
      <WorkControls work={state.value} actions={act} reload={state.reload} />
      <ErrorAlert error={act.error} />
      <NewVersionNotice />
      <AdmissionNotices reasons={state.value.reasons} />
      {waiting.length > 0 && (
        <ListSection title={messages.consents.open} class="tasks">
          {waiting.map(({ id, name, purpose }) => (
            <li key={id}>
              <Caption text={requesterName(name)} note={messages.quoted(purpose)} />
              <LinkButton text={messages.consents.read} href={`#consent/${id}`} />
            </li>
          ))}
        </ListSection>
      )}
      {state.value.transfers !== undefined && <OwnTransfers />}
      <ProjectHomes running={state.value.running} actions={act} />
      {isNew && <HardwareShare />}
      {isUnused && waiting.length === 0 && (
        <ListSection title={text.uninvited} class="tasks offers">
          <li>
            <span>{text.watchNote}</span>
            <LinkButton text={text.watch} href="#simulation" />
          </li>
          <li>
            <span>{pairingMessages.teaser}</span>
            <LinkButton text={pairingMessages.title} href="#pair" />
          </li>
          <li>
            <span>{messages.campaigns.because}</span>
            <LinkButton text={text.ask} href="#campaigns" />
          </li>
        </ListSection>
      )}
      {isNew && <RestoreOffer onRestored={reload} />}
      {!isNew && activity.value !== undefined && (
        <Section title={messages.timeline.title}>
          <Timeline quarters={activity.value.quarters} />
        </Section>
      )}
      {!isUnused && <RuleSwitches actions={act} />}
      {!isUnused && <RecoveryCodeSection isReminder />}
    </>
  )
}
