import type { CampaignView, TaskFailureView } from '@askee/client'
import type { JSX } from 'preact'
import { duration } from '../words/format.ts'
import { words } from '../words/index.ts'
import { Part } from './basics.tsx'

type Task = CampaignView['tasks'][number]

/** Task numbers listed for each cause. */
const LISTED = 8

/** The tasks that failed, grouped by cause, each group with the option that helps. */
export function FailedTasks({ tasks }: { tasks: readonly Task[] }): JSX.Element | null {
  const groups = new Map<string, { failure: TaskFailureView; isFinal: boolean; numbers: number[] }>()
  for (const { index, state, failure } of tasks) {
    if (failure === undefined) continue
    const isFinal = state === 'undecidable'
    const key = `${failure.cause} ${isFinal}`
    const group = groups.get(key) ?? { failure, isFinal, numbers: [] }
    if ((failure.cpuTimeMs ?? 0) > (group.failure.cpuTimeMs ?? 0)) group.failure = failure
    group.numbers.push(index + 1)
    groups.set(key, group)
  }
  if (groups.size === 0) return null
  const text = words.campaigns.failures
  return (
    <Part title={text.title}>
      <ul class="rows failures">
        {[...groups].map(([key, { failure, isFinal, numbers }]) => {
          const [cause, advice] = text.causes[failure.cause]
          const option = optionFor(failure)
          return (
            <li key={key}>
              <b>{cause}</b>
              <span>
                {advice} {option !== undefined && <code>{option}</code>}
              </span>
              <span class="quiet">
                {[
                  text.tasks(numbers.slice(0, LISTED), numbers.length),
                  ...(failure.cpuTimeMs === undefined ? [] : [text.used(duration(failure.cpuTimeMs))]),
                  ...(isFinal ? [] : [text.retried]),
                ].join(' ')}{' '}
                <code>{failure.code}</code>
              </span>
            </li>
          )
        })}
      </ul>
    </Part>
  )
}

/** The option or command to try; undefined when none helps. */
function optionFor({ cause, cpuTimeMs }: TaskFailureView): string | undefined {
  if (cause === 'memory') return '--memory-mb'
  if (cause === 'module' || cause === 'engine') return 'askee run --local'
  if (cause !== 'time') return undefined
  if (cpuTimeMs === undefined) return '--time'
  const minutes = Math.ceil((2 * cpuTimeMs) / 60_000)
  return `--time ${minutes < 120 ? `${minutes}m` : `${Math.ceil(minutes / 60)}h`}`
}
