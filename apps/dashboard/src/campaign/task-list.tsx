import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { usePolledQuery } from '../agent/polling.ts'
import { ErrorAlert, ProgramOutput } from '../components/basics.tsx'
import { Button, Dropdown, FileButton } from '../components/controls.tsx'
import { bytes, duration, messages } from '../i18n/index.ts'
import { TaskStory } from './story.tsx'
import { TASK_STATES, type Task, type TaskState } from './work.ts'

const FIRST_ROWS = 10
const MORE_ROWS = 200

type Filter = TaskState | 'answered' | 'corrected' | null

export type ReplaceInput = ((task: Task, file: File) => void) | undefined

export function taskName({ name, index }: Task): string {
  return name ?? messages.campaigns.task(index + 1)
}

/** Each task's state and result, failed tasks first. */
export function TaskList({
  tasks,
  onReplace,
}: {
  tasks: readonly Task[]
  onReplace: ReplaceInput
}): JSX.Element {
  const [filter, setFilter] = useState<Filter>(null)
  const [rows, setRows] = useState(FIRST_ROWS)
  const text = messages.campaigns
  const filters: [Filter, string][] = [
    [null, text.all],
    ...TASK_STATES.map((state): [Filter, string] => [state, text.states[state]]),
    ['answered', text.reasons.answered],
    ['corrected', text.list.corrected],
  ]
  const shown = tasks
    .filter((task) =>
      filter === 'corrected'
        ? task.corrected || task.withdrawn
        : filter === null || (task.answered ? 'answered' : task.state) === filter,
    )
    .sort((a, b) => Number(b.state === 'failed') - Number(a.state === 'failed'))
  return (
    <section class="part">
      <div class="head">
        <h2>{text.list.title}</h2>
        <span class="pick filter">
          <label class="unseen" for="filter">
            {text.list.filter}
          </label>
          <Dropdown id="filter" value={filter} options={filters} onChange={setFilter} />
        </span>
      </div>
      {shown.length === 0 && <p class="quiet">{text.list.none}</p>}
      <ul class="rows task-list">
        {shown.slice(0, rows).map((task) => (
          <TaskRow key={taskName(task)} task={task} onReplace={onReplace} />
        ))}
      </ul>
      {shown.length > rows && (
        <Button
          text={
            shown.length - rows > MORE_ROWS
              ? text.list.more({ next: MORE_ROWS, all: shown.length - rows })
              : text.list.rest(shown.length - rows)
          }
          class="link"
          onClick={() => setRows(rows + MORE_ROWS)}
        />
      )}
    </section>
  )
}

function TaskRow({ task, onReplace }: { task: Task; onReplace: ReplaceInput }): JSX.Element {
  const [isOpen, setOpen] = useState(false)
  const name = taskName(task)
  return (
    <li>
      <span class="only">
        <button type="button" class="link" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          {name}
        </button>
      </span>
      <span class="quiet">{noteOf(task)}</span>
      {onReplace !== undefined && task.state === 'failed' && (
        <FileButton
          text={messages.jobs.replace}
          label={`${messages.jobs.replace}: ${name}`}
          class="link"
          onFile={(file) => onReplace(task, file)}
        />
      )}
      <span class="number">
        {task.answered ? messages.campaigns.reasons.answered : messages.campaigns.states[task.state]}
      </span>
      {isOpen && task.hasOutput && <ResultPreview task={task} />}
      {isOpen && <TaskStory task={task} />}
    </li>
  )
}

/** The beginning of a task's result. A volunteer wrote it, so it is only ever shown as text. */
function ResultPreview({ task: { campaign, index, corrected } }: { task: Task }): JSX.Element {
  const { value, error } = usePolledQuery(
    (agent) => agent.resultPreview(campaign, index),
    `${campaign} ${index} ${corrected}`,
    () => false,
  )
  return (
    <div class="preview">
      {value?.files.map(({ path, size, text }) => (
        <ProgramOutput key={path} title={`${path} · ${bytes(size)}`} text={text ?? ''} />
      ))}
      {value?.isComplete === false && <p class="quiet small">{messages.jobs.partial}</p>}
      <ErrorAlert error={error} />
    </div>
  )
}

function noteOf({ corrected, withdrawn, provisional, cpuTimeMs }: Task): string {
  const { list } = messages.campaigns
  if (corrected) return list.wasCorrected
  if (withdrawn) return list.wasWithdrawn
  if (provisional) return list.provisional
  return cpuTimeMs ? duration(cpuTimeMs) : ''
}
