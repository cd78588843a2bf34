import type { HistoryGapView, JobTaskView, StoryEventView } from '@askee/client'
import type { JSX } from 'preact'
import { usePolledQuery } from '../agent/polling.ts'
import { ErrorAlert } from '../components/basics.tsx'
import { TaskVotes } from '../facts/task-votes.tsx'
import { historyMessages as text } from '../i18n/history.ts'
import { bytes, delay, moment, shortId } from '../i18n/index.ts'

/** What happened to a task, oldest event first. */
export function TaskStory({ task }: { task: JobTaskView }): JSX.Element {
  const { campaign, index, state, corrected, withdrawn } = task
  const { value, error } = usePolledQuery(
    (agent) => agent.taskStory(campaign, index),
    `${campaign} ${index} ${state}`,
    ({ events }) =>
      ['pending', 'running', 'answered'].includes(state) || events.some(({ isOngoing }) => isOngoing),
  )
  return (
    <div class="task-story small">
      {value && <TaskVotes story={value} index={index} isReplaced={Boolean(corrected ?? withdrawn)} />}
      <h3>{text.story}</h3>
      <GapNote gap={value?.gap ?? null} />
      {value?.events.length === 0 && <p>{text.empty}</p>}
      <ol>
        {value?.events.map((event, position) => (
          <li key={position}>
            <time>{exactMoment(event.at)}</time>
            <span>
              {event.node === null ? text.here : <MachineName node={event.node} names={value.names} />}
            </span>
            <span>
              {[describe(event), ...measuresOf(event)].join(' · ')}{' '}
              {'reason' in event && <code>{event.reason}</code>}
            </span>
          </li>
        ))}
      </ol>
      <ErrorAlert error={error} />
    </div>
  )
}

/** A volunteer chooses its own name, so its id is always shown too. */
export function MachineName({ node, names }: { node: string; names: Record<string, string> }): JSX.Element {
  return (
    <>
      <bdi>{names[node]}</bdi> {shortId(node)}
    </>
  )
}

export function GapNote({ gap }: { gap: HistoryGapView }): JSX.Element | null {
  return gap && <p class="quiet small">{text.gaps[gap.cause](exactMoment(gap.until))}</p>
}

/** Like `moment`, with seconds. */
export function exactMoment(at: number): string {
  return `${moment(at)}:${String(new Date(at).getSeconds()).padStart(2, '0')}`
}

function describe(event: StoryEventView): string {
  if (event.type === 'assigned') return text.roles[event.role]
  if (event.type === 'transfer') return text.transfers[event.kind]
  return event.type === 'lost' ? text.losses[event.cause] : text.steps[event.type]
}

function measuresOf(event: StoryEventView): string[] {
  const size = event.type === 'transfer' && event.bytes > 0 ? [bytes(event.bytes)] : []
  if (!event.durationMs) return size
  return [...size, event.isOngoing ? text.ongoing(delay(event.durationMs)) : delay(event.durationMs)]
}
