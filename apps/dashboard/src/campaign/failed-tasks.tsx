import type { FailureGroupView } from '@askee/client'
import type { JSX } from 'preact'
import { ListSection, ProgramOutput } from '../components/basics.tsx'
import { duration, messages } from '../i18n/index.ts'
import { taskName } from './task-list.tsx'

/** Lists the failed tasks grouped by cause, each group with its error output and a remedy. */
export function FailedTasks(props: {
  failures: readonly FailureGroupView[]
  isFromWindow: boolean
}): JSX.Element | null {
  const { failures, isFromWindow } = props
  const namesOption = failures.some(({ advice }) => advice.some((line) => / --[a-z]/.test(line)))
  if (failures.length === 0) return null
  return (
    <ListSection title={messages.campaigns.failures.title} class="rows failures">
      {failures.map((failure) => (
        <FailureGroup key={`${failure.cause} ${failure.code} ${failure.isFinal}`} failure={failure} />
      ))}
      {isFromWindow && namesOption && <li class="quiet">{messages.jobs.needsCommand}</li>}
    </ListSection>
  )
}

function FailureGroup({ failure }: { failure: FailureGroupView }): JSX.Element {
  const { isFinal, count, tasks } = failure
  const text = messages.campaigns.failures
  // The name of the first task with each distinct error output.
  const samples = new Map<string, string>()
  for (const task of tasks) {
    const stderr = task.stderr?.trimEnd()
    if (stderr && !samples.has(stderr)) samples.set(stderr, taskName(task))
  }
  const listed = tasks.map(taskName)
  return (
    <li>
      <b>{failure.cause === 'exit' ? text.exit(failure.code) : text.causes[failure.cause]}</b>
      {failure.advice.map((line) => (
        <span key={line} lang="en">
          {line}
        </span>
      ))}
      <span class="quiet">
        {[
          text.tasks({ names: listed.join(', '), all: count, more: count - listed.length }),
          ...(failure.cpuTimeMs === undefined ? [] : [text.used(duration(failure.cpuTimeMs))]),
          ...(isFinal ? [] : [text.retried]),
        ].join(' ')}{' '}
        {failure.cause !== 'exit' && <code>{failure.code}</code>}
      </span>
      {[...samples].map(([stderr, name]) => (
        <ProgramOutput key={stderr} title={text.stderr(name)} text={stderr} />
      ))}
    </li>
  )
}
