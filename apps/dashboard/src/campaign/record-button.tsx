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

/** Saves the record of a job that has ended with a result. */
export function RecordButton({ work, actions }: Props): JSX.Element | null {
  const id = work.campaigns[0]?.id
  if (id === undefined || isRunning(work) || work.counts.outputs === 0) return null
  return (
    <ActionButton
      text={messages.jobs.saveRecord}
      actions={actions}
      act={async (agent) => saveStream(`askee-${id.slice(0, 8)}.crate.zip`, await agent.jobRecord(id))}
    />
  )
}
