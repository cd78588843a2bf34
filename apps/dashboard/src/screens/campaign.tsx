import type { CampaignView, ControlClient } from '@askee/client'
import { fromBase64, fromUtf8 } from '@askee/core'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { ProgressDetails, ProgressHeadline } from '../campaign/progress.tsx'
import { QueueControls } from '../campaign/queue-controls.tsx'
import { loadCampaignsWithTasks, mayResultsStillChange } from '../campaign/work.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Loading, saveFile } from '../components/basics.tsx'
import { messages } from '../i18n/index.ts'

const REASON = 'ended in the window'

/** Shows a campaign that the command line or another client started. */
export function CampaignScreen({ id }: { id: string }): JSX.Element {
  const query = usePolledQuery((agent) => loadCampaignsWithTasks(agent, [id]), id, mayResultsStillChange)
  const { value: work, error, reload } = query
  const act = useActionRunner()
  const campaign = work?.campaigns[0]
  if (work === undefined || campaign === undefined) return <Loading error={error} />
  const text = messages.campaigns
  const { statuses, statusIndexes } = campaign.tasks
  const results = statusIndexes.filter((index) => statuses[index]?.state === 'accepted').length
  const save = async (agent: ControlClient): Promise<void> =>
    saveFile(`askee-${campaign.id.slice(0, 8)}.jsonl`, linesOf(await agent.campaign(id)), 'application/jsonl')
  return (
    <>
      <ProgressHeadline name={campaign.job?.name ?? campaign.purpose} work={work} />
      <div class="acts">
        {results > 0 && <ActionButton text={text.save(results)} class="button" actions={act} act={save} />}
        <QueueControls work={work} actions={act} reload={reload} />
        {campaign.state === 'running' && (
          <ActionButton
            text={text.end}
            actions={act}
            act={(agent) => agent.cancelled(id, REASON).then(reload)}
          />
        )}
      </div>
      <ErrorAlert error={act.error} />
      <ProgressDetails work={work} />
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
