import type { WorkStateView } from '@askee/client'
import { MINUTE } from '@askee/core/units'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { getControlClient, useAgentQuery, useStatus } from '../agent/connection.ts'
import { ActionButton, type ActionRunner, useActionRunner } from '../components/actions.tsx'
import {
  ErrorAlert,
  Headline,
  ListRow,
  ListSection,
  Loading,
  Section,
  ShellCommand,
} from '../components/basics.tsx'
import { ConnectionLimitAlert } from '../components/connection-limit.tsx'
import { Choice, LinkButton, optionsOf } from '../components/controls.tsx'
import { RenewalPrompts } from '../components/renewals.tsx'
import { RunningTasks } from '../components/running-tasks.tsx'
import { Timeline } from '../components/timeline.tsx'
import { count, messages } from '../i18n/index.ts'
import { describeWorkState } from '../i18n/status-text.ts'
import { NewVersionNotice } from './new-version.tsx'

const PAUSES = {
  quarter: { forMs: 15 * MINUTE },
  hour: { forMs: 60 * MINUTE },
  three: { forMs: 180 * MINUTE },
  tomorrow: { until: 'tomorrow' },
} as const
type Pause = keyof typeof PAUSES

export function StatusScreen(): JSX.Element {
  const state = useAgentQuery((agent) => agent.state())
  const status = useStatus()
  const activity = useAgentQuery((agent) => agent.activity())
  const act = useActionRunner()
  if (state.value === undefined) return <Loading error={state.error} />
  const {
    upgradedTo,
    keyAlarms = [],
    backups,
    connections,
    firstPeers,
    certificateProblem,
  } = status.value ?? {}
  return (
    <>
      <Headline {...describeWorkState(state.value, messages)} />
      {upgradedTo !== undefined && (
        <p role="status">
          {messages.now.upgraded(upgradedTo)} <a href="#settings">{messages.nav.settings}</a>
        </p>
      )}
      {keyAlarms.length > 0 && (
        <div role="alert">
          <p class="error">{messages.now.keyAlarm}</p>
          {keyAlarms.map((text) => (
            <p key={text}>{text}</p>
          ))}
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
      <ConnectionLimitAlert connections={connections} />
      {connections?.open === 0 && firstPeers?.some((peer) => peer.state === 'failed') && (
        <p class="error" role="status">
          {messages.now.unreachable} <a href="#network">{messages.nav.network}</a>.
        </p>
      )}
      <StateActions work={state.value} actions={act} reload={state.reload} />
      <ErrorAlert error={act.error} />
      <NewVersionNotice />
      <RenewalPrompts actions={act} />
      {state.value.running.length > 0 && <RunningTasks tasks={state.value.running} />}
      {activity.value !== undefined && (
        <Section title={messages.timeline.title}>
          <Timeline quarters={activity.value.quarters} />
        </Section>
      )}
      {status.value !== undefined && (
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

function StateActions(props: { work: WorkStateView; actions: ActionRunner; reload(): void }): JSX.Element {
  const { state, until } = props.work
  const [pause, setPause] = useState<Pause>('hour')
  const text = messages.now
  if (state === 'unused') {
    return (
      <div class="acts">
        <LinkButton text={text.open} class="button" href="#join" />
        <LinkButton text={text.ask} href="#campaigns" />
      </div>
    )
  }
  const agent = getControlClient()
  const button = (name: string, act: () => Promise<WorkStateView>, style = 'plain'): JSX.Element => (
    <ActionButton class={style} text={name} actions={props.actions} act={() => act().then(props.reload)} />
  )
  const stop = button(
    text.stop,
    () => agent.pause({ until: 'resumed' }),
    state === 'working' ? 'button' : 'plain',
  )
  if (state === 'paused' || state === 'finishing') {
    return (
      <div class="acts">
        {button(text.resume, () => agent.resumeWork(), 'button')}
        {(state === 'finishing' || until !== null) && stop}
      </div>
    )
  }
  return (
    <div class="acts">
      {stop}
      {state === 'working' && button(text.finish, () => agent.finish())}
      <span class="pair-act">
        {button(text.pause, () => agent.pause(PAUSES[pause]))}
        <Choice
          inline
          id="pause"
          label={text.pauseFor}
          labelClass="unseen"
          value={pause}
          options={optionsOf(text.pauses)}
          onChange={setPause}
        />
      </span>
    </div>
  )
}
