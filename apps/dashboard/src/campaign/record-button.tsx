import type { JobTasksView } from '@askee/client'
import type { JSX } from 'preact'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { messages } from '../i18n/index.ts'
import { saveStream } from './save-stream.ts'
import { isRunning } from './work.ts'

interface Props {
  readonly work: JobTasksView
  readonly actions: ActionRunner
}

/** A job has a record once it has ended with a result. */
function hasRecord(work: JobTasksView): boolean {
  return !isRunning(work) && work.counts.outputs > 0
}

export function RecordButton({ work, actions }: Props): JSX.Element | null {
  const id = work.campaigns[0]?.id
  if (id === undefined || !hasRecord(work)) return null
  return (
    <ActionButton
      text={messages.jobs.saveRecord}
      actions={actions}
      act={async (agent) => saveStream(`askee-${id.slice(0, 8)}.crate.zip`, await agent.jobRecord(id))}
    />
  )
}

/** Explains the button, below the row of buttons. */
export function RecordNote({ work }: Pick<Props, 'work'>): JSX.Element | null {
  if (!hasRecord(work)) return null
  return (
    <p class="record-note quiet small">
      {messages.jobs.recordNote} <a href="#help/records">{messages.nav.help}</a>
    </p>
  )
}
