import type { CampaignView, ControlClient } from '@askee/client'
import { fromBase64, fromUtf8 } from '@askee/core'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { usePolledQuery } from '../agent/polling.ts'
import { ProgressDetails, ProgressHeadline } from '../campaign/progress.tsx'
import { QueueControls } from '../campaign/queue-controls.tsx'
import { RecordButton, RecordNote } from '../campaign/record-button.tsx'
import { saveStream } from '../campaign/save-stream.ts'
import { withWaits } from '../campaign/waits.tsx'
import { FIRST_TASKS, isRunning } from '../campaign/work.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Loading, saveFile } from '../components/basics.tsx'
import { messages } from '../i18n/index.ts'
import { navigateTo } from '../routes.ts'

const REASON = 'ended in the window'

/** Shows a job that the command line or another client started. */
export function CampaignScreen({ id }: { id: string }): JSX.Element {
  const [query, setQuery] = useState(FIRST_TASKS)
  const {
    value: work,
    error,
    reload,
  } = usePolledQuery(
    (agent) => withWaits(agent, () => agent.campaignTasks(id, query)),
    JSON.stringify([id, query]),
    isRunning,
  )
  const act = useActionRunner()
  const campaign = work?.campaigns[0]
  if (work === undefined || campaign === undefined) return <Loading error={error} />
  const text = messages.campaigns
  const name = campaign.job?.name ?? campaign.purpose
  const running = work.campaigns.filter(({ state }) => state === 'running')
  const results = work.counts.accepted
  const save = async (agent: ControlClient): Promise<void> => {
    const file = `askee-${campaign.id.slice(0, 8)}`
    // A stored job may lack its format. The archive is right for both.
    const isPlain =
      work.campaigns.length === 1 && (campaign.job === undefined || campaign.job.format === 'task')
    if (isPlain) saveFile(`${file}.jsonl`, linesOf(await agent.campaign(id)), 'application/jsonl')
    else await saveStream(`${file}.zip`, await agent.resultsArchive(id))
  }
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
        {work.counts.outputs > 0 && (
          <ActionButton
            text={results > 0 ? text.save(results) : messages.jobs.saveErrors}
            class="button"
            actions={act}
            act={save}
          />
        )}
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

/**
 * Formats each task's result as one line of JSON. The output is in the field `text`, or in `base64` if it is binary.
 * The line of a task that trapped also has the field `trap`.
 */
function linesOf(campaign: Pick<CampaignView, 'tasks'>): string {
  return campaign.tasks
    .flatMap(({ index, result }) =>
      result === null ? [] : [{ task: index, ...contentOf(result.output), trap: result.trap ?? undefined }],
    )
    .map((line) => `${JSON.stringify(line)}\n`)
    .join('')
}

function contentOf(output: string): { text: string } | { base64: string } {
  try {
    return { text: fromUtf8(fromBase64(output)) }
  } catch {
    return { base64: output }
  }
}
