import type { RunningTaskProgressView, RunningTaskView } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { messages, span } from '../i18n/index.ts'
import { Caption } from './basics.tsx'

/** The cap on estimated progress, so that a running task never appears finished. */
const MAX_PERCENT = 99
const MAX_TASKS = 4
/** Rows for shorter tasks would only flicker. */
const MIN_CPU_TIME_MS = 1000

/** List rows for the tasks that run for one project. */
export function RunningTasks({ tasks }: { tasks: readonly RunningTaskView[] }): JSX.Element {
  const { value = [] } = usePolledQuery((agent) => agent.runningProgress())
  const progressOf = new Map(value.map((progress) => [progress.lease, progress]))
  const shown = tasks.filter(({ lease }) => (progressOf.get(lease)?.cpuTimeMs ?? 0) >= MIN_CPU_TIME_MS)
  return (
    <>
      {shown.slice(0, MAX_TASKS).map((task) => (
        <RunningTask key={task.lease} task={task} progress={progressOf.get(task.lease)} />
      ))}
      {shown.length > MAX_TASKS && <li class="quiet">{messages.trust.more(shown.length - MAX_TASKS)}</li>}
    </>
  )
}

function RunningTask(props: {
  task: RunningTaskView
  progress: RunningTaskProgressView | undefined
}): JSX.Element {
  const { cpuTimeMs = 0, estimate = null } = props.progress ?? {}
  const text = messages.now
  const percent = Math.min(MAX_PERCENT, Math.floor(100 * (estimate ?? 0)))
  return (
    <li class="running-task">
      <Caption text={text.task(props.task.since)} note={text.used(span(cpuTimeMs))} />
      {estimate !== null && estimate <= 1 && (
        <progress max={100} value={percent} aria-label={text.taskProgress} />
      )}
      {estimate !== null && (
        <span class="number quiet">{estimate > 1 ? text.longer : text.estimate(percent)}</span>
      )}
    </li>
  )
}
