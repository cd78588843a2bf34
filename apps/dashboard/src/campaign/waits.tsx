import { type ControlClient, classifyProblem, type JobTasksView, type JobWaitsView } from '@askee/client'
import { MIB } from '@askee/core/units'
import type { JSX } from 'preact'
import { Caption, ListSection } from '../components/basics.tsx'
import { computerName, count, megabytes, messages, span } from '../i18n/index.ts'
import { jobHints } from '../i18n/job-hints.ts'
import { selectRepresentativeCampaign } from './work.ts'

export type JobWithWaits = JobTasksView & { readonly waits?: JobWaitsView }

/** Loads a job's tasks together with what they wait for, so that the squares and the reasons describe the same moment. */
export async function withWaits(
  agent: ControlClient,
  load: () => Promise<JobTasksView>,
): Promise<JobWithWaits> {
  const work = await load()
  const campaign = selectRepresentativeCampaign(work)
  return campaign?.state === 'running' ? { ...work, waits: await agent.jobWaits(campaign.id) } : work
}

/** What a running job's tasks wait for, what each volunteer does, and what would help. */
export function JobWaits({ waits: value }: { waits: JobWaitsView }): JSX.Element | null {
  if (value.needs === undefined) return null
  const open = value.tasks.reduce((sum, { count }) => sum + count, 0)
  const { reasons: text, volunteers } = messages.campaigns
  const needs = describeNeeds(value.needs)
  return (
    <>
      {value.tasks.length > 0 && (
        <ListSection title={text.title} note={jobHints.openTasks(open)} class="tasks volunteers">
          {value.tasks.map(({ reason, count }) => {
            const [name = reason, advice]: readonly string[] = text.tasks[reason]
            return <Row key={reason} name={name} advice={advice} number={count} />
          })}
        </ListSection>
      )}
      <ListSection title={volunteers} class="tasks volunteers">
        {value.machines.length === 0 && <Row name={text.nobody} advice={needs} number={0} />}
        {value.problems?.map((problem) => {
          const [label, advice] = describeProblem(problem.code)
          return (
            <Row key={problem.code} name={withNames(label, problem)} advice={advice} number={problem.count} />
          )
        })}
        {value.machines.map((group) => {
          const { reason, count } = group
          const [label = reason, advice]: readonly string[] = text.machines[reason]
          return (
            <Row
              key={reason}
              name={withNames(label, group)}
              advice={reason === 'no-offer' ? needs : advice}
              number={count}
            />
          )
        })}
      </ListSection>
    </>
  )
}

/** Why a volunteer refuses or fails tasks, and the remedy. An unknown code is shown as it is. */
export function describeProblem(code: string): readonly [label: string, advice: string] {
  const cause = classifyProblem(code)
  const [label, advice] = messages.campaigns.problems[cause]
  return [cause === 'unknown' ? `${label} ${code}` : label, advice]
}

function withNames(
  label: string,
  { count, examples }: Pick<JobWaitsView['machines'][number], 'count' | 'examples'>,
): string {
  const names = examples.map(({ node, name }) => computerName(node, name && messages.quoted(name)))
  return `${label} (${names.join(', ')}${count > names.length ? ', …' : ''})`
}

function Row(props: { name: string; advice: string | undefined; number: number }): JSX.Element {
  return (
    <li>
      <Caption text={props.name} note={props.advice} />
      <span class="number">{count(props.number)}</span>
    </li>
  )
}

function describeNeeds({ purpose, memoryBytes, durationMs }: NonNullable<JobWaitsView['needs']>): string {
  const text = messages.campaigns.reasons
  const needs = text.needs({
    purpose: messages.quoted(purpose),
    memory: megabytes(Math.ceil(memoryBytes / MIB)),
  })
  return durationMs === undefined ? needs : `${needs} ${text.duration(span(durationMs))}`
}
