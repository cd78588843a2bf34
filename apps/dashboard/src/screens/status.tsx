import { isWaitingInvitation } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery, useStatus } from '../agent/connection.ts'
import { useActionRunner } from '../components/actions.tsx'
import {
  Caption,
  ErrorAlert,
  Headline,
  ListRow,
  ListSection,
  Loading,
  Section,
} from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { RunningTasks } from '../components/running-tasks.tsx'
import { Timeline } from '../components/timeline.tsx'
import { count, messages, requesterName } from '../i18n/index.ts'
import { describeActivity } from '../i18n/status-text.ts'
import { AdmissionNotices } from '../status/admission.tsx'
import { StatusAlerts } from '../status/alerts.tsx'
import { WorkControls } from '../status/controls.tsx'
import { ExpiryNotices } from '../status/expiry.tsx'
import { NewVersionNotice } from './new-version.tsx'

export function StatusScreen(): JSX.Element {
  const state = useAgentQuery((agent) => agent.state())
  const status = useStatus()
  const activity = useAgentQuery((agent) => agent.activity())
  const { value: consents, error } = useAgentQuery((agent) => agent.consents('all'))
  const act = useActionRunner()
  if (state.value === undefined || consents === undefined) return <Loading error={state.error ?? error} />
  const isNew = consents.every(({ textDigest }) => textDigest === null)
  const waiting = consents.filter((consent) => isWaitingInvitation(consent, Date.now()))
  const { say, because } = describeActivity(state.value, messages, messages.quoted)
  return (
    <>
      <Headline
        say={say}
        because={isNew && state.value.state === 'unused' ? messages.now.welcome : because}
      />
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
      {state.value.running.length > 0 && <RunningTasks tasks={state.value.running} />}
      {!isNew && activity.value !== undefined && (
        <Section title={messages.timeline.title}>
          <Timeline quarters={activity.value.quarters} />
        </Section>
      )}
      {!isNew && status.value !== undefined && (
        <ListSection title={messages.now.done}>
          <ListRow name={messages.now.completed} value={count(status.value.worker.completed)} />
          <ListRow name={messages.now.failed} value={count(status.value.worker.failed)} />
          <ListRow
            name={messages.now.refused}
            note={messages.now.refusedNote}
            value={count(status.value.worker.refused)}
          />
        </ListSection>
      )}
    </>
  )
}
