import type { RunningTaskProgressView, RunningTaskView } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { messages, span } from '../i18n/index.ts'
import { Caption } from './basics.tsx'

/** The cap on estimated progress, so that a running task never appears finished. */
const MAX_PERCENT = 99
const MAX_TASKS = 4
const MIN_CPU_TIME_MS = 2000

/** List rows for the tasks that run for one project. */
export function RunningTasks({ tasks }: { tasks: readonly RunningTaskView[] }): JSX.Element {
  const { value = [] } = usePolledQuery((agent) => agent.runningProgress())
  return (
    <>
      {tasks.slice(0, MAX_TASKS).map((task) => (
        <RunningTask
          key={task.lease}
          task={task}
          progress={value.find(({ lease }) => lease === task.lease)}
        />
      ))}
      {tasks.length > MAX_TASKS && <li class="quiet">{messages.trust.more(tasks.length - MAX_TASKS)}</li>}
    </>
  )
}

function RunningTask(props: {
  task: RunningTaskView
  progress: RunningTaskProgressView | undefined
}): JSX.Element | null {
  const { cpuTimeMs = 0, estimate = null } = props.progress ?? {}
  // Rows for short tasks would only flicker.
  if (cpuTimeMs < MIN_CPU_TIME_MS) return null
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
