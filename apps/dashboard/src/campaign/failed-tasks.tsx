import type { JSX } from 'preact'
import { ListSection, ProgramOutput } from '../components/basics.tsx'
import { duration, messages } from '../i18n/index.ts'
import { taskName } from './task-list.tsx'
import { describeProblem } from './waits.tsx'
import type { Task, TaskFailure } from './work.ts'

/** Maximum number of tasks listed for each failure cause. */
const MAX_LISTED = 8

interface Group {
  /** The failure of the task that used the most CPU time. */
  failure: TaskFailure
  readonly isFinal: boolean
  readonly tasks: Task[]
}

/** Lists the failed tasks grouped by cause, each group with its error output and a remedy. */
export function FailedTasks({ tasks }: { tasks: readonly Task[] }): JSX.Element | null {
  const groups = new Map<string, Group>()
  for (const task of tasks) {
    const { failure } = task
    if (failure === undefined) continue
    const isFinal = task.state === 'failed'
    const key = `${failure.cause} ${failure.code} ${isFinal}`
    const group = groups.get(key) ?? { failure, isFinal, tasks: [] }
    if ((failure.cpuTimeMs ?? 0) > (group.failure.cpuTimeMs ?? 0)) group.failure = failure
    group.tasks.push(task)
    groups.set(key, group)
  }
  if (groups.size === 0) return null
  return (
    <ListSection title={messages.campaigns.failures.title} class="rows failures">
      {[...groups].map(([key, group]) => (
        <FailureGroup key={key} {...group} />
      ))}
    </ListSection>
  )
}

function FailureGroup({ failure, isFinal, tasks }: Group): JSX.Element {
  const text = messages.campaigns.failures
  // The first task with each distinct error output.
  const samples = new Map<string, Task>()
  for (const task of tasks) {
    const stderr = task.failure?.stderr?.trimEnd()
    if (stderr && !samples.has(stderr)) samples.set(stderr, task)
  }
  const listed = tasks.slice(0, MAX_LISTED).map(({ name, index }) => name ?? index + 1)
  return (
    <li>
      <b>{failure.cause === 'exit' ? text.exit(failure.code) : text.causes[failure.cause][0]}</b>
      <Advice failure={failure} isJob={tasks[0]?.name !== undefined} />
      <span class="quiet">
        {[
          text.tasks({ names: listed.join(', '), all: tasks.length, more: tasks.length - listed.length }),
          ...(failure.cpuTimeMs === undefined ? [] : [text.used(duration(failure.cpuTimeMs))]),
          ...(isFinal ? [] : [text.retried]),
        ].join(' ')}{' '}
        {failure.cause !== 'exit' && <code>{failure.code}</code>}
      </span>
      {[...samples].map(([stderr, task]) => (
        <ProgramOutput key={stderr} title={text.stderr(taskName(task))} text={stderr} />
      ))}
    </li>
  )
}

function Advice({ failure, isJob }: { failure: TaskFailure; isJob: boolean }): JSX.Element | null {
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
function optionFor({ cause, code, cpuTimeMs }: TaskFailure): string | undefined {
  if (code === 'out-of-fuel') return '--fuel'
  if (cause === 'memory') return '--memory-mb'
  if (cause === 'output') return '--output-kb'
  if (cause === 'module' || cause === 'trap') return 'askee run --local'
  if (cause !== 'time') return undefined
  if (cpuTimeMs === undefined) return '--time'
  const minutes = Math.ceil((2 * cpuTimeMs) / 60_000)
  return `--time ${minutes < 120 ? `${minutes}m` : `${Math.ceil(minutes / 60)}h`}`
}
