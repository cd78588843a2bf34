import type { JSX } from 'preact'
import { count, messages } from '../i18n/index.ts'

/** A job's progress. Confirmed tasks are green, answered ones pale, and failed ones hatched. */
export function TaskBar(props: {
  done: number
  answered?: number
  failed: number
  all: number
}): JSX.Element {
  const { done, answered = 0, failed, all } = props
  const { states, all: total } = messages.campaigns
  const label = `${states.accepted}: ${count(done)}. ${states.failed}: ${count(failed)}. ${total}: ${count(all)}.`
  const share = (tasks: number) => ({ width: `${(100 * tasks) / Math.max(1, all)}%` })
  return (
    <div class="task-bar" role="img" aria-label={label}>
      <span style={share(done)} />
      {answered > 0 && <span class="answered" style={share(answered)} />}
      {failed > 0 && <span class="failed" style={share(failed)} />}
    </div>
  )
}
