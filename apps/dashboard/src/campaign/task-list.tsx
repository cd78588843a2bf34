import { JOB_TASK_STATES, type JobTasksQuery, type JobTasksView, type JobTaskView } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { usePolledQuery } from '../agent/polling.ts'
import { ErrorAlert, ListRow, ProgramOutput } from '../components/basics.tsx'
import { Button, Dropdown, FileButton } from '../components/controls.tsx'
import { nameRange } from '../components/squares.tsx'
import { bytes, count, duration, messages } from '../i18n/index.ts'
import { TaskStory } from './story.tsx'
import { FIRST_TASKS, isRunning, sumAnswers } from './work.ts'

const MORE_ROWS = 200

type Filter = NonNullable<JobTasksQuery['filter']> | 'square' | null

export interface TaskListProps {
  work: JobTasksView
  /** Which of the tasks `work` lists. */
  query: JobTasksQuery
  onQuery(query: JobTasksQuery): void
  onReplace?: ((task: JobTaskView, file: File) => void) | undefined
}

/** A task that was sent without a name has its number, as in the commands. */
export function taskName({ name, index }: Pick<JobTaskView, 'name' | 'index'>): string {
  return name ?? String(index)
}

function nameState(state: JobTaskView['state']): string {
  return state === 'answered' ? messages.campaigns.reasons.answered : messages.campaigns.states[state]
}

/** Each task's state and result, failed tasks first. */
export function TaskList({ work, query, onQuery, onReplace }: TaskListProps): JSX.Element {
  const { tasks, matches, counts, picture } = work
  const { filter = null, square, limit } = query
  const text = messages.campaigns
  const section = useRef<HTMLElement>(null)
  useEffect(() => {
    if (square !== undefined) section.current?.scrollIntoView({ block: 'center' })
  }, [square, matches])
  const filters: [Filter, string][] = [
    [null, text.all],
    ...JOB_TASK_STATES.filter((state) => counts[state] > 0 || state === filter).map(
      (state): [Filter, string] => [state, nameState(state)],
    ),
    ['corrected', text.list.corrected],
  ]
  if (square !== undefined) filters.push(['square', nameRange(picture, square)])
  const rest = matches - tasks.length
  const sum = sumAnswers(work)
  return (
    <section class="part job-tasks" ref={section}>
      <div class="head">
        <h2>{isRunning(work) || counts.accepted === 0 ? text.list.title : messages.squares.results}</h2>
        <span class="pick filter">
          <label class="unseen" for="filter">
            {text.list.filter}
          </label>
          <Dropdown
            id="filter"
            value={square === undefined ? filter : 'square'}
            options={filters}
            onChange={(next) => next !== 'square' && onQuery({ ...FIRST_TASKS, filter: next ?? undefined })}
          />
        </span>
      </div>
      {matches === 0 && <p class="quiet">{text.list.none}</p>}
      <ul class="rows task-list">
        {tasks.map((task) => (
          <TaskRow
            key={`${taskName(task)} ${square}`}
            task={task}
            isChosen={square !== undefined && matches === 1}
            onReplace={onReplace}
          />
        ))}
        {sum !== undefined && <ListRow name={<b>{messages.squares.sum}</b>} value={<b>{count(sum)}</b>} />}
      </ul>
      {rest > 0 && (
        <Button
          text={rest > MORE_ROWS ? text.list.more({ next: MORE_ROWS, all: rest }) : text.list.rest(rest)}
          class="link"
          onClick={() => onQuery({ ...query, limit: limit + MORE_ROWS })}
        />
      )}
    </section>
  )
}

function TaskRow(
  props: { task: JobTaskView; isChosen: boolean } & Pick<TaskListProps, 'onReplace'>,
): JSX.Element {
  const { task, isChosen, onReplace } = props
  const [isOpen = isChosen, setOpen] = useState<boolean>()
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
      {task.answer === undefined ? (
        <span class="number">{nameState(task.state)}</span>
      ) : (
        <bdi class="number task-answer">{task.answer}</bdi>
      )}
      {isOpen && task.hasOutput && <ResultPreview task={task} />}
      {isOpen && <TaskStory task={task} />}
    </li>
  )
}

/** The beginning of a task's result. A volunteer wrote it, so it is only ever shown as text. */
function ResultPreview({ task: { campaign, index, corrected } }: { task: JobTaskView }): JSX.Element {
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

function noteOf({ corrected, withdrawn, provisional, cpuTimeMs = 0 }: JobTaskView): string {
  const { list } = messages.campaigns
  if (corrected) return list.wasCorrected
  if (withdrawn) return list.wasWithdrawn
  if (provisional) return list.provisional
  return cpuTimeMs >= 1000 ? duration(cpuTimeMs) : ''
}
