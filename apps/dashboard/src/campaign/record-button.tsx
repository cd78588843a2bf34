import type { JobTasksView } from '@askee/client'
import type { JSX } from 'preact'
import { LinkButton } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'
import { isRunning } from './work.ts'

interface Props {
  readonly work: JobTasksView
}

/** A job has a record once it has ended with a result. */
function hasRecord(work: JobTasksView): boolean {
  return !isRunning(work) && work.counts.outputs > 0
}

/** Leads to the screen on which the author reviews the record, and then saves it. */
export function RecordButton({ work }: Props): JSX.Element | null {
  const id = work.campaigns[0]?.id
  if (id === undefined || !hasRecord(work)) return null
  return <LinkButton text={messages.jobs.saveRecord} href={`#record/${id}`} />
}

/** Explains the button, below the row of buttons. */
export function RecordNote({ work }: Props): JSX.Element | null {
  if (!hasRecord(work)) return null
  return (
    <p class="record-note quiet small">
      {messages.jobs.recordNote} <a href="#help/records">{messages.nav.help}</a>
    </p>
  )
}
