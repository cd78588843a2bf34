import type { CampaignScheduleView, ControlClient, JobTasksView } from '@askee/client'
import type { JSX } from 'preact'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { Choice } from '../components/controls.tsx'
import { count, messages } from '../i18n/index.ts'

const LEVELS = new Map<number, 'high' | 'normal' | 'low'>([
  [10, 'high'],
  [0, 'normal'],
  [-10, 'low'],
])

/** The name of a priority, or its number if another client has set it. */
export function formatPriority(priority: number): string {
  const level = LEVELS.get(priority)
  return level === undefined ? count(priority) : messages.campaigns.queue[level]
}

/** Holds, releases and prioritizes the running campaigns of a screen together. */
export function QueueControls(props: {
  work: JobTasksView
  actions: ActionRunner
  reload: () => unknown
}): JSX.Element | null {
  const { work, actions, reload } = props
  const running = work.campaigns.filter(({ state }) => state === 'running')
  if (running[0] === undefined) return null
  const { held = false, priority = 0 } = running[0]
  const text = messages.campaigns.queue
  const schedule = (change: CampaignScheduleView) => (agent: ControlClient) =>
    Promise.all(running.map(({ id }) => agent.scheduleCampaign(id, change))).finally(reload)
  const priorities = [...new Set([...LEVELS.keys(), priority])].sort((a, b) => b - a)
  return (
    <>
      <Choice
        inline
        id="priority"
        label={text.priority}
        value={priority}
        options={priorities.map((value) => [value, formatPriority(value)] as const)}
        onChange={(value) => void actions.run(schedule({ priority: value }))}
      />
      <ActionButton
        text={held ? text.release : text.hold}
        actions={actions}
        act={schedule({ held: !held })}
      />
    </>
  )
}
