import type { ControlClient, JobTasksView } from '@askee/client'
import type { JSX } from 'preact'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { messages } from '../i18n/index.ts'
import { saveStream } from './save-stream.ts'

type Download = (agent: ControlClient) => Promise<AsyncIterable<Uint8Array>>

/** Saves a job's results so far as an archive, or only their table. The files are named after the job. */
export function SaveButtons(props: {
  name: string
  counts: Pick<JobTasksView['counts'], 'accepted' | 'failed' | 'outputs'>
  archive: Download
  table: Download
  actions: ActionRunner
}): JSX.Element {
  const { name, counts, archive, table, actions } = props
  const file = `${name.replace(/\.(?:py|wasm)$|\(\)$/i, '')}-results`
  return (
    <>
      {counts.outputs > 0 && (
        <ActionButton
          text={counts.accepted > 0 ? messages.campaigns.save(counts.accepted) : messages.jobs.saveErrors}
          class="button"
          actions={actions}
          act={async (agent) => saveStream(`${file}.zip`, await archive(agent))}
        />
      )}
      {counts.accepted + counts.failed > 0 && (
        <ActionButton
          text={messages.jobs.table}
          actions={actions}
          act={async (agent) => saveStream(`${file}.csv`, await table(agent))}
        />
      )}
    </>
  )
}
