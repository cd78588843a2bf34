import type { CampaignView, TaskFailureView } from '@askee/client'
import type { JSX } from 'preact'
import { duration } from '../words/format.ts'
import { words } from '../words/index.ts'
import { Section } from './basics.tsx'

type Task = CampaignView['tasks'][number]
type Cause = TaskFailureView['cause'] | 'output' | 'trap'

interface TaskFailure {
  readonly cause: Cause
  /** The error code or the trap. */
  readonly code: string
  readonly cpuTimeMs?: number | undefined
}

/** Task numbers listed for each cause. */
const LISTED = 8
const TRAP_CAUSES: Readonly<Record<string, Cause>> = { 'out-of-fuel': 'time', 'output-too-large': 'output' }

/** Why a task has no usable result: volunteers failed on it, or they agree that the program trapped. */
export function failureOf({ failure, result, cpuTimeMs }: Task): TaskFailure | undefined {
  const trap = result?.trap ?? null
  return trap === null ? failure : { cause: TRAP_CAUSES[trap] ?? 'trap', code: trap, cpuTimeMs }
}

/** The tasks that failed, grouped by cause, each group with the option that helps. */
export function FailedTasks({ tasks }: { tasks: readonly Task[] }): JSX.Element | null {
  const groups = new Map<string, { failure: TaskFailure; isFinal: boolean; numbers: number[] }>()
  for (const task of tasks) {
    const failure = failureOf(task)
    if (failure === undefined) continue
    const isFinal = task.state === 'undecidable' || task.state === 'accepted'
    const key = `${failure.cause} ${failure.code} ${isFinal}`
    const group = groups.get(key) ?? { failure, isFinal, numbers: [] }
    if ((failure.cpuTimeMs ?? 0) > (group.failure.cpuTimeMs ?? 0)) group.failure = failure
    group.numbers.push(task.index + 1)
    groups.set(key, group)
  }
  if (groups.size === 0) return null
  const text = words.campaigns.failures
  return (
    <Section title={text.title}>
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
    </Section>
  )
}

/** The option or command to try; undefined when none helps. */
function optionFor({ cause, code, cpuTimeMs }: TaskFailure): string | undefined {
  if (code === 'out-of-fuel') return '--fuel'
  if (cause === 'memory') return '--memory-mb'
  if (cause === 'output') return '--output-kb'
  if (cause === 'module' || cause === 'engine' || cause === 'trap') return 'askee run --local'
  if (cause !== 'time') return undefined
  if (cpuTimeMs === undefined) return '--time'
  const minutes = Math.ceil((2 * cpuTimeMs) / 60_000)
  return `--time ${minutes < 120 ? `${minutes}m` : `${Math.ceil(minutes / 60)}h`}`
}
