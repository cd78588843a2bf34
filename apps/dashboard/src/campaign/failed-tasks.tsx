import type { FailureGroupView } from '@askee/client'
import type { JSX } from 'preact'
import { ListSection, ProgramOutput } from '../components/basics.tsx'
import { duration, messages } from '../i18n/index.ts'
import { taskName } from './task-list.tsx'
import { describeProblem } from './waits.tsx'

/** Lists the failed tasks grouped by cause, each group with its error output and a remedy. */
export function FailedTasks({ failures }: { failures: readonly FailureGroupView[] }): JSX.Element | null {
  if (failures.length === 0) return null
  return (
    <ListSection title={messages.campaigns.failures.title} class="rows failures">
      {failures.map((failure) => (
        <FailureGroup key={`${failure.cause} ${failure.code} ${failure.isFinal}`} failure={failure} />
      ))}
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
  const listed = tasks.map(({ name, index }) => name ?? index + 1)
  return (
    <li>
      <b>{failure.cause === 'exit' ? text.exit(failure.code) : text.causes[failure.cause][0]}</b>
      <Advice failure={failure} isJob={tasks[0]?.name !== undefined} />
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

function Advice({ failure, isJob }: { failure: FailureGroupView; isJob: boolean }): JSX.Element | null {
  if (failure.cause === 'exit') return null
  if (failure.cause === 'engine') return <span>{describeProblem(failure.code).join('. ')}</span>
  const option = optionFor(failure)
  // A job has no command line to add an option to.
  if (isJob && option !== undefined)
    return <span>{option.startsWith('--') ? messages.jobs.split : messages.jobs.tryAgain}</span>
  return (
    <span>
      {messages.campaigns.failures.causes[failure.cause][1]} {option !== undefined && <code>{option}</code>}
    </span>
  )
}

/** The option or command that may fix a failure; undefined if there is none. */
function optionFor({ cause, code, cpuTimeMs }: FailureGroupView): string | undefined {
  if (code === 'out-of-fuel') return '--fuel'
  if (cause === 'memory') return '--memory-mb'
  if (cause === 'output') return '--output-kb'
  if (cause === 'module' || cause === 'trap') return 'askee run --local'
  if (cause !== 'time') return undefined
  if (cpuTimeMs === undefined) return '--time'
  const minutes = Math.ceil((2 * cpuTimeMs) / 60_000)
  return `--time ${minutes < 120 ? `${minutes}m` : `${Math.ceil(minutes / 60)}h`}`
}
