import {
  type ControlClient,
  type JobSettings,
  type JobTaskView,
  type JobView,
  MAX_CAMPAIGN_NAME_LENGTH as MAX_NAME,
  omitDetails,
} from '@askee/client'
import { AskeeError } from '@askee/core'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { getControlClient } from '../agent/connection.ts'
import { usePolledQuery } from '../agent/polling.ts'
import { MissingJob } from '../campaign/missing.tsx'
import { ProgressDetails, ProgressHeadline } from '../campaign/progress.tsx'
import { QueueControls } from '../campaign/queue-controls.tsx'
import { RecordButton, RecordNote } from '../campaign/record-button.tsx'
import { SaveButtons } from '../campaign/saving.tsx'
import { withWaits } from '../campaign/waits.tsx'
import { FIRST_TASKS } from '../campaign/work.ts'
import { ActionButton, ActionForm, type ActionRunner, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, ProgramOutput } from '../components/basics.tsx'
import { Choice, TextField } from '../components/controls.tsx'
import { messages } from '../i18n/index.ts'
import { jobHints } from '../i18n/job-hints.ts'
import { joinArguments, namesInputFile, splitArguments } from '../job/arguments.ts'
import { navigateTo } from '../routes.ts'

/** A job that was started in the window. */
export function JobScreen({ id }: { id: string }): JSX.Element {
  const [query, setQuery] = useState(FIRST_TASKS)
  const { value, error, reload } = usePolledQuery(
    async (agent) => ({
      job: await agent.job(id),
      work: await withWaits(agent, () => agent.jobTasks(id, query)),
    }),
    JSON.stringify([id, query]),
  )
  const act = useActionRunner()
  if (value === undefined) return <MissingJob error={error} />
  const { job, work } = value
  const { settings } = job
  const text = messages.jobs
  const name = job.name ?? job.program ?? ''
  const isSent = job.campaigns.length > 0
  const isRunning = job.state === 'running'
  const { accepted, failed } = work.counts
  const isInterrupted = !isRunning && job.isAborted === true
  // A retry repeats the job's command, which would also send all tasks of a job that the user has ended.
  const mayRetry = isRunning || accepted + failed === job.tasks
  const lacksFileName =
    job.hasInputs &&
    accepted === 0 &&
    work.failures.some(({ cause }) => cause === 'exit') &&
    settings !== null &&
    !namesInputFile(settings.args)
  const replace = (task: JobTaskView, input: File): void =>
    void act.run((agent) => agent.replaceJobInput(id, task.name ?? '', input).finally(reload))
  const remove = async (): Promise<void> => {
    if (!confirm(text.confirmDelete(messages.quoted(name)))) return
    await getControlClient().deleteJob(id)
    navigateTo('campaigns')
  }
  return (
    <>
      {isSent ? (
        <ProgressHeadline name={name} work={work} />
      ) : (
        <Headline say={isRunning ? text.preparing : text.notStarted} />
      )}
      <div class="acts">
        <SaveButtons
          name={name}
          counts={{ accepted: job.collected - job.failed, failed, outputs: job.collected }}
          archive={(agent) => agent.jobResults(id)}
          table={(agent) => agent.jobTable(id)}
          actions={act}
        />
        {mayRetry && failed > 0 && (
          <ActionButton
            text={text.retry(failed)}
            actions={act}
            act={(agent) => agent.retryJob(id).finally(reload)}
          />
        )}
        {!isRunning && settings !== null && (!isSent || job.collected < job.tasks) && (
          <ActionButton
            text={text.resume}
            actions={act}
            act={(agent) => agent.startJob(id, settings).then(reload)}
          />
        )}
        <RecordButton work={work} />
        <QueueControls work={work} actions={act} reload={reload} />
        {isRunning ? (
          <ActionButton
            text={text.end}
            key="end"
            actions={act}
            act={(agent) => agent.stopJob(id).then(reload)}
          />
        ) : (
          <ActionButton text={text.delete} key="delete" actions={act} act={remove} />
        )}
      </div>
      <RecordNote work={work} />
      <ErrorAlert error={act.error} />
      {lacksFileName && <p class="part">{jobHints.noFileName}</p>}
      {(isInterrupted || !isSent) && job.log !== '' && (
        <div role="alert">
          <ProgramOutput title={text.log} text={omitDetails(job.log)} />
        </div>
      )}
      <ProgressDetails
        work={work}
        query={query}
        onQuery={setQuery}
        isFromWindow
        agreement={
          isRunning &&
          settings !== null && <AgreementChoice id={id} settings={settings} actions={act} reload={reload} />
        }
        onReplace={mayRetry && job.hasInputs ? replace : undefined}
      />
      {!isRunning && settings !== null && <RepeatForm job={job} settings={settings} />}
    </>
  )
}

/** Starts a new job with the same files, and other arguments or another name. */
function RepeatForm({ job, settings }: { job: JobView; settings: JobSettings }): JSX.Element {
  const [name, setName] = useState(job.name ?? '')
  const [line, setLine] = useState(joinArguments(settings.args))
  const text = messages.jobs
  const start = async (agent: ControlClient): Promise<void> => {
    const args = splitArguments(line)
    if (args === undefined) throw new AskeeError('job/quote', '')
    const copy = await agent.copyJob(job.id)
    await agent.startJob(copy.id, { ...settings, args, ...(name.trim() && { name: name.trim() }) })
    navigateTo('job', copy.id)
  }
  return (
    <details class={job.campaigns.length > 0 ? undefined : 'part'}>
      <summary>{text.repeat}</summary>
      <ActionForm submit={text.start(Math.max(1, job.tasks))} class="plain" act={start}>
        <TextField id="name" label={text.name} maxLength={MAX_NAME} value={name} onInput={setName} />
        <TextField id="arguments" label={text.args} maxLength={65_536} value={line} onInput={setLine} />
      </ActionForm>
    </details>
  )
}

/** Changes how many computers must agree. This needs a click of its own, because an increase discards the work of running tasks. */
function AgreementChoice(props: {
  id: string
  settings: JobSettings
  actions: ActionRunner
  reload(): void
}): JSX.Element {
  const { id, settings, actions, reload } = props
  const [f, setF] = useState(settings.f)
  const text = messages.jobs
  const apply = async (agent: ControlClient): Promise<void> => {
    await agent.changeJobVerification(id, { f }).finally(reload)
  }
  return (
    <ul class="rows agreement">
      <Choice
        id="agreement"
        label={text.agreement}
        value={f}
        options={text.agreements.map((one, index) => [index, one])}
        onChange={setF}
      />
      {f !== settings.f && (
        <li>
          <span class="quiet">{f < settings.f ? text.lowerNote : text.changeNote}</span>
          <ActionButton text={text.change} actions={actions} act={apply} />
        </li>
      )}
    </ul>
  )
}
