import type { WorkStateView } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { getControlClient, useAgentQuery } from '../agent/connection.ts'
import { ActionButton, type ActionRunner, useActionRunner } from '../components/actions.tsx'
import {
  ErrorAlert,
  ListRow,
  LoadingPlaceholder,
  ScreenHeadline,
  Section,
  ShellCommand,
} from '../components/basics.tsx'
import { Dropdown } from '../components/dropdown.tsx'
import { RenewalPrompts } from '../components/renewals.tsx'
import { RunningTasks } from '../components/running-tasks.tsx'
import { Timeline } from '../components/timeline.tsx'
import { count } from '../i18n/format.ts'
import { messages } from '../i18n/index.ts'
import { describeWorkState } from '../i18n/status-text.ts'
import { NewVersionNotice } from './new-version.tsx'

const MINUTE = 60_000
const PAUSES = {
  quarter: { forMs: 15 * MINUTE },
  hour: { forMs: 60 * MINUTE },
  three: { forMs: 180 * MINUTE },
  tomorrow: { until: 'tomorrow' },
} as const
type Pause = keyof typeof PAUSES

export function StatusScreen(): JSX.Element {
  const state = useAgentQuery((agent) => agent.state())
  const status = useAgentQuery((agent) => agent.status())
  const activity = useAgentQuery((agent) => agent.activity())
  const act = useActionRunner()
  if (state.value === undefined) return <LoadingPlaceholder error={state.error} />
  const { say, because } = describeWorkState(state.value, messages)
  const then = (what: () => Promise<WorkStateView>) => (): Promise<void> => what().then(state.reload)
  return (
    <>
      <ScreenHeadline say={say} because={because} />
      {status.value?.upgradedTo !== undefined && (
        <p role="status">
          {messages.now.upgraded(status.value.upgradedTo)} <a href="#settings">{messages.nav.settings}</a>
        </p>
      )}
      {(status.value?.keyAlarms ?? []).length > 0 && (
        <div role="alert">
          <p class="error">{messages.now.keyAlarm}</p>
          {status.value?.keyAlarms?.map((text) => (
            <p key={text}>{text}</p>
          ))}
          <ShellCommand>askee keys emergency</ShellCommand>
        </div>
      )}
      {status.value?.backups !== undefined && status.value.backups.alarms.length > 0 && (
        <div role="alert">
          <p class="error">{messages.now.backupAlarm}</p>
          <ShellCommand>askee recovery status</ShellCommand>
        </div>
      )}
      {status.value?.peers.length === 0 &&
        status.value.firstPeers?.some((peer) => peer.state === 'failed') && (
          <p class="error" role="status">
            {messages.now.unreachable} <a href="#network">{messages.nav.network}</a>.
          </p>
        )}
      <StateActions state={state.value} actions={act} then={then} />
      <ErrorAlert error={act.error} />
      <NewVersionNotice />
      <RenewalPrompts actions={act} />
      {state.value.running.length > 0 && <RunningTasks tasks={state.value.running} />}
      {activity.value !== undefined && (
        <Section title={messages.timeline.title}>
          <Timeline quarters={activity.value.quarters} now={Date.now()} />
        </Section>
      )}
      {status.value !== undefined && (
        <Section title={messages.now.done}>
          <ul class="rows">
            <ListRow name={messages.now.completed}>{count(status.value.worker.completed)}</ListRow>
            <ListRow name={messages.now.failed}>{count(status.value.worker.failed)}</ListRow>
            <ListRow name={messages.now.refused} note={messages.now.refusedNote}>
              {count(status.value.worker.refused)}
            </ListRow>
          </ul>
        </Section>
      )}
    </>
  )
}

function StateActions({
  state,
  actions,
  then,
}: {
  state: WorkStateView
  actions: ActionRunner
  then: (what: () => Promise<WorkStateView>) => () => Promise<void>
}): JSX.Element {
  const [pause, setPause] = useState<Pause>('hour')
  const agent = getControlClient()
  if (state.state === 'unused') {
    return (
      <div class="acts">
        <a class="button" href="#join">
          {messages.now.open}
        </a>
        <a class="plain" href="#campaigns">
          {messages.now.ask}
        </a>
      </div>
    )
  }
  const stop = (
    <ActionButton
      class={state.state === 'working' ? 'button' : 'plain'}
      actions={actions}
      act={then(() => agent.pause({ until: 'resumed' }))}
    >
      {messages.now.stop}
    </ActionButton>
  )
  if (state.state === 'paused' || state.state === 'finishing') {
    return (
      <div class="acts">
        <ActionButton class="button" actions={actions} act={then(() => agent.resumeWork())}>
          {messages.now.resume}
        </ActionButton>
        {(state.state === 'finishing' || state.until !== null) && stop}
      </div>
    )
  }
  const options = Object.entries(messages.now.pauses) as [Pause, string][]
  return (
    <div class="acts">
      {stop}
      {state.state === 'working' && (
        <ActionButton class="plain" actions={actions} act={then(() => agent.finish())}>
          {messages.now.finish}
        </ActionButton>
      )}
      <span class="pair-act">
        <ActionButton class="plain" actions={actions} act={then(() => agent.pause(PAUSES[pause]))}>
          {messages.now.pause}
        </ActionButton>
        <span class="pick">
          <label class="unseen" for="pause">
            {messages.now.pauseFor}
          </label>
          <Dropdown id="pause" value={pause} options={options} onChange={setPause} />
        </span>
      </span>
    </div>
  )
}
