import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Button, Dropdown } from '../components/controls.tsx'
import { duration, messages } from '../i18n/index.ts'
import { TASK_STATES, type Task, type TaskState } from './work.ts'

const FIRST_ROWS = 10
const MORE_ROWS = 200

type Filter = TaskState | 'corrected' | null

export function taskName({ name, index }: Task): string {
  return name ?? messages.campaigns.task(index + 1)
}

/** Each task's state, with a filter. */
export function TaskList({ tasks }: { tasks: readonly Task[] }): JSX.Element {
  const [filter, setFilter] = useState<Filter>(null)
  const [rows, setRows] = useState(FIRST_ROWS)
  const text = messages.campaigns
  const filters: [Filter, string][] = [
    [null, text.all],
    ...TASK_STATES.map((state): [Filter, string] => [state, text.states[state]]),
    ['corrected', text.list.corrected],
  ]
  const shown = tasks.filter((task) =>
    filter === 'corrected' ? task.corrected || task.withdrawn : filter === null || task.state === filter,
  )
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
          <li key={taskName(task)}>
            <span class="only">{taskName(task)}</span>
            <span class="quiet">{noteOf(task)}</span>
            <span class="number">{text.states[task.state]}</span>
          </li>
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

function noteOf({ corrected, withdrawn, provisional, cpuTimeMs }: Task): string {
  const { list } = messages.campaigns
  if (corrected) return list.wasCorrected
  if (withdrawn) return list.wasWithdrawn
  if (provisional) return list.provisional
  return cpuTimeMs ? duration(cpuTimeMs) : ''
}
