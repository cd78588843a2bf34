import type { ControlClient, JobView } from '@askee/client'
import type { JSX } from 'preact'
import { client } from '../agent/connection.ts'
import { usePolled } from '../agent/polling.ts'
import { WorkDetails, WorkHeadline } from '../campaign/progress.tsx'
import { loadWork, mayChange, type Work } from '../campaign/work.ts'
import { ActionButton, useActions } from '../parts/actions.tsx'
import { ErrorAlert, Headline, Loading, Output, saveFile } from '../parts/basics.tsx'
import { go } from '../routes.ts'
import { words } from '../words/index.ts'

async function load(agent: ControlClient, id: string): Promise<{ job: JobView; work: Work }> {
  const job = await agent.job(id)
  return { job, work: await loadWork(agent, job.campaigns, job.names) }
}

/** A job that was started in the window. */
export function JobScreen({ id }: { id: string }): JSX.Element {
  const { value, error, reload } = usePolled(
    (agent) => load(agent, id),
    id,
    ({ job, work }) => job.state === 'running' || mayChange(work),
  )
  const act = useActions()
  if (value === undefined) return <Loading error={error} />
  const { job, work } = value
  const { settings } = job
  const text = words.jobs
  const name = job.program ?? ''
  const isSent = job.campaigns.length > 0
  const isRunning = job.state === 'running'
  // The command ended although its campaigns have more to collect, as it does on a full disk.
  const isInterrupted =
    !isRunning &&
    job.collected < work.tasks.filter(({ state }) => state === 'accepted').length &&
    job.log !== ''
  const remove = async (): Promise<void> => {
    if (!confirm(text.confirmDelete(words.quoted(name)))) return
    await client().deleteJob(id)
    go('campaigns')
  }
  return (
    <>
      {isSent ? (
        <WorkHeadline name={name} work={work} />
      ) : (
        <Headline say={isRunning ? text.preparing : text.notStarted} />
      )}
      <div class="acts">
        {job.collected > 0 && (
          <ActionButton class="button" actions={act} act={() => saveResults(job)}>
            {job.collected > job.failed ? words.campaigns.save(job.collected - job.failed) : text.saveErrors}
          </ActionButton>
        )}
        {!isRunning && settings !== null && (!isSent || job.collected < job.tasks) && (
          <ActionButton class="plain" actions={act} act={() => client().startJob(id, settings).then(reload)}>
            {text.resume}
          </ActionButton>
        )}
        {isRunning ? (
          <ActionButton key="end" class="plain" actions={act} act={() => client().stopJob(id).then(reload)}>
            {text.end}
          </ActionButton>
        ) : (
          <ActionButton key="delete" class="plain" actions={act} act={remove}>
            {text.delete}
          </ActionButton>
        )}
      </div>
      <ErrorAlert error={act.error} />
      {(isInterrupted || (!isSent && job.log !== '')) && (
        <div role="alert">
          <Output title={text.log} text={job.log} />
        </div>
      )}
      <WorkDetails work={work} />
    </>
  )
}

async function saveResults({ id, program }: JobView): Promise<void> {
  // Blobs, because the browser can move them out of memory.
  const parts: Blob[] = []
  for await (const part of await client().jobResults(id)) parts.push(new Blob([new Uint8Array(part)]))
  saveFile(`${program?.replace(/\.\w+$/, '')}-results.zip`, new Blob(parts), 'application/zip')
}
