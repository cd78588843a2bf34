import type { StateView } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { client, useLoaded } from '../agent/connection.ts'
import { ActionButton, type Actions, useActions } from '../parts/actions.tsx'
import { Command, ErrorAlert, Headline, Loading, Row, Section } from '../parts/basics.tsx'
import { Choice } from '../parts/choice.tsx'
import { Renewals } from '../parts/renewals.tsx'
import { RunningTasks } from '../parts/running-tasks.tsx'
import { Timeline } from '../parts/timeline.tsx'
import { count } from '../words/format.ts'
import { words } from '../words/index.ts'
import { sentenceOf } from '../words/sentence.ts'
import { NewVersion } from './new-version.tsx'

const MINUTE = 60_000
const PAUSES = {
  quarter: { forMs: 15 * MINUTE },
  hour: { forMs: 60 * MINUTE },
  three: { forMs: 180 * MINUTE },
  tomorrow: { until: 'tomorrow' },
} as const
type Pause = keyof typeof PAUSES

export function NowScreen(): JSX.Element {
  const state = useLoaded((agent) => agent.state())
  const status = useLoaded((agent) => agent.status())
  const activity = useLoaded((agent) => agent.activity())
  const act = useActions()
  if (state.value === undefined) return <Loading error={state.error} />
  const { say, because } = sentenceOf(state.value, words)
  const then = (what: () => Promise<StateView>) => (): Promise<void> => what().then(state.reload)
  return (
    <>
      <Headline say={say} because={because} />
      {status.value?.upgradedTo !== undefined && (
        <p role="status">
          {words.now.upgraded(status.value.upgradedTo)} <a href="#settings">{words.nav.settings}</a>
        </p>
      )}
      {(status.value?.keyAlarms ?? []).length > 0 && (
        <div role="alert">
          <p class="error">{words.now.keyAlarm}</p>
          {status.value?.keyAlarms?.map((text) => (
            <p key={text}>{text}</p>
          ))}
          <Command>askee keys emergency</Command>
        </div>
      )}
      {status.value?.backups !== undefined && status.value.backups.alarms.length > 0 && (
        <div role="alert">
          <p class="error">{words.now.backupAlarm}</p>
          <Command>askee recovery status</Command>
        </div>
      )}
      {status.value?.peers.length === 0 &&
        status.value.firstPeers?.some((peer) => peer.state === 'failed') && (
          <p class="error" role="status">
            {words.now.unreachable} <a href="#network">{words.nav.network}</a>.
          </p>
        )}
      <StateActions state={state.value} actions={act} then={then} />
      <ErrorAlert error={act.error} />
      <NewVersion />
      <Renewals actions={act} />
      {state.value.running.length > 0 && <RunningTasks tasks={state.value.running} />}
      {activity.value !== undefined && (
        <Section title={words.timeline.title}>
          <Timeline quarters={activity.value.quarters} now={Date.now()} />
        </Section>
      )}
      {status.value !== undefined && (
        <Section title={words.now.done}>
          <ul class="rows">
            <Row name={words.now.completed}>{count(status.value.worker.completed)}</Row>
            <Row name={words.now.failed}>{count(status.value.worker.failed)}</Row>
            <Row name={words.now.refused} note={words.now.refusedNote}>
              {count(status.value.worker.refused)}
            </Row>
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
  state: StateView
  actions: Actions
  then: (what: () => Promise<StateView>) => () => Promise<void>
}): JSX.Element {
  const [pause, setPause] = useState<Pause>('hour')
  const agent = client()
  if (state.state === 'unused') {
    return (
      <div class="acts">
        <a class="button" href="#join">
          {words.now.open}
        </a>
        <a class="plain" href="#campaigns">
          {words.now.ask}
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
      {words.now.stop}
    </ActionButton>
  )
  if (state.state === 'paused' || state.state === 'finishing') {
    return (
      <div class="acts">
        <ActionButton class="button" actions={actions} act={then(() => agent.resumeWork())}>
          {words.now.resume}
        </ActionButton>
        {(state.state === 'finishing' || state.until !== null) && stop}
      </div>
    )
  }
  const options = Object.entries(words.now.pauses) as [Pause, string][]
  return (
    <div class="acts">
      {stop}
      {state.state === 'working' && (
        <ActionButton class="plain" actions={actions} act={then(() => agent.finish())}>
          {words.now.finish}
        </ActionButton>
      )}
      <span class="pair-act">
        <ActionButton class="plain" actions={actions} act={then(() => agent.pause(PAUSES[pause]))}>
          {words.now.pause}
        </ActionButton>
        <span class="pick">
          <label class="unseen" for="pause">
            {words.now.pauseFor}
          </label>
          <Choice id="pause" value={pause} options={options} onChange={setPause} />
        </span>
      </span>
    </div>
  )
}
