import { classifyProblem, type JobWaitsView } from '@askee/client'
import { MIB } from '@askee/core/units'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { Caption, ErrorAlert, ListSection } from '../components/basics.tsx'
import { computerName, count, megabytes, messages, span } from '../i18n/index.ts'

/** What a running job's tasks wait for, what each volunteer does, and what would help. */
export function JobWaits({ id }: { id: string }): JSX.Element {
  const { value, error } = usePolledQuery((agent) => agent.jobWaits(id), id)
  if (value?.needs === undefined) return <ErrorAlert error={error} />
  const { reasons: text, volunteers } = messages.campaigns
  const needs = describeNeeds(value.needs)
  return (
    <>
      {value.tasks.length > 0 && (
        <ListSection title={text.title} class="tasks volunteers">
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
