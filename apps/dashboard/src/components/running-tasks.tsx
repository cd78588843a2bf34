import type { RunningTaskProgressView, RunningTaskView } from '@askee/client'
import { Fragment, type JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { messages, requesterName, span } from '../i18n/index.ts'
import { Caption, ListSection } from './basics.tsx'

/** The cap on estimated progress, so that a running task never appears finished. */
const MAX_PERCENT = 99

/** The campaigns that this computer works for now, each with its running tasks. */
export function RunningTasks({ tasks }: { tasks: readonly RunningTaskView[] }): JSX.Element {
  const { value = [] } = usePolledQuery((agent) => agent.runningProgress())
  const progressOf = new Map(value.map((one) => [one.lease, one]))
  const text = messages.now
  const firsts = tasks.filter((task) => task === tasks.find(({ campaign }) => campaign === task.campaign))
  return (
    <ListSection title={text.running} class="tasks meters">
      {firsts.map(({ campaign, consent, name, purpose }) => {
        const own = tasks.filter((task) => task.campaign === campaign)
        const status = value.find((one) => one.campaign === campaign)?.status
        return (
          <Fragment key={campaign}>
            <li>
              <Caption
                href={`#consent/${consent}`}
                text={requesterName(name)}
                note={messages.quoted(purpose)}
              />
              {status && (
                <>
                  <progress max={status.tasks} value={status.decided} aria-label={text.campaignProgress} />
                  <span class="number quiet">
                    {text.campaignDone({ done: status.decided, all: status.tasks })}
                  </span>
                </>
              )}
            </li>
            {own.map((task) => (
              <RunningTask key={task.lease} task={task} progress={progressOf.get(task.lease)} />
            ))}
          </Fragment>
        )
      })}
    </ListSection>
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
      <Caption
        text={text.task(props.task.since)}
        note={cpuTimeMs < 1000 ? undefined : text.used(span(cpuTimeMs))}
      />
      {estimate !== null && estimate <= 1 && (
        <progress max={100} value={percent} aria-label={text.taskProgress} />
      )}
      <span class="number quiet">
        {estimate === null ? text.noEstimate : estimate > 1 ? text.longer : text.estimate(percent)}
      </span>
    </li>
  )
}
