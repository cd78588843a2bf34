import { type ControlClient, titleOf } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { usePolledQuery } from '../agent/polling.ts'
import { MissingJob } from '../campaign/missing.tsx'
import { ProgressDetails, ProgressHeadline } from '../campaign/progress.tsx'
import { QueueControls } from '../campaign/queue-controls.tsx'
import { RecordButton, RecordNote } from '../campaign/record-button.tsx'
import { SaveButtons } from '../campaign/saving.tsx'
import { withWaits } from '../campaign/waits.tsx'
import { FIRST_TASKS } from '../campaign/work.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert } from '../components/basics.tsx'
import { messages } from '../i18n/index.ts'
import { navigateTo } from '../routes.ts'

const REASON = 'ended in the window'

/** Shows a job that the command line or another client started. Even one that has ended can be extended or deleted there. */
export function CampaignScreen({ id }: { id: string }): JSX.Element {
  const [query, setQuery] = useState(FIRST_TASKS)
  const {
    value: work,
    error,
    reload,
  } = usePolledQuery(
    (agent) => withWaits(agent, () => agent.campaignTasks(id, query)),
    JSON.stringify([id, query]),
  )
  const act = useActionRunner()
  const campaign = work?.campaigns[work.campaigns.length - 1]
  if (work === undefined || campaign === undefined) return <MissingJob error={error} />
  const name = titleOf(campaign)
  const running = work.campaigns.filter(({ state }) => state === 'running')
  const end = (agent: ControlClient) =>
    Promise.all(running.map((one) => agent.cancelled(one.id, REASON))).finally(reload)
  const remove = async (agent: ControlClient): Promise<void> => {
    if (!confirm(messages.jobs.confirmDelete(messages.quoted(name)))) return
    await agent.deleteCampaigns({ ids: work.campaigns.map((one) => one.id), force: true })
    navigateTo('campaigns')
  }
  return (
    <>
      <ProgressHeadline name={name} work={work} />
      <div class="acts">
        <SaveButtons
          name={name}
          counts={work.counts}
          archive={(agent) => agent.resultsArchive(id)}
          table={(agent) => agent.resultsTable(id)}
          actions={act}
        />
        <RecordButton work={work} />
        <QueueControls work={work} actions={act} reload={reload} />
        {running.length > 0 ? (
          <ActionButton text={messages.jobs.end} key="end" actions={act} act={end} />
        ) : (
          <ActionButton text={messages.jobs.delete} key="delete" actions={act} act={remove} />
        )}
      </div>
      <RecordNote work={work} />
      <ErrorAlert error={act.error} />
      <ProgressDetails work={work} query={query} onQuery={setQuery} />
    </>
  )
}
