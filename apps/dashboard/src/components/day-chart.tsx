import { DAY, HOUR } from '@askee/core/units'
import type { JSX } from 'preact'
import { clockTime, messages } from '../i18n/index.ts'

/** Hours between axis labels. */
const LABEL_INTERVAL_HOURS = 6

export interface ChartInterval {
  /**
   * What the machine does: it works, is expected to work (`soon`), is paused (`held`) or waits. `none` marks time that is
   * outside the allowed hours or has no recorded activity.
   */
  readonly shape: 'work' | 'soon' | 'held' | 'wait' | 'none'
  /** The tooltip. */
  readonly name: string
  readonly at: number
  readonly length: number
}

/** A chart of the past or next 24 hours. It is decorative: the same information appears as text beside it. */
export function DayChart(props: {
  from: number
  now: 'first' | 'last'
  stretches: readonly ChartInterval[]
}): JSX.Element {
  const { from, now, stretches } = props
  const place = (at: number): string => `${(100 * (at - from)) / DAY}%`
  return (
    <div aria-hidden="true">
      <div class="tape">
        {stretches.map(({ shape, name, at, length }) => (
          <span
            key={`${at}${name}`}
            class={shape}
            title={name}
            style={{ left: place(at), width: `${(100 * length) / DAY}%` }}
          />
        ))}
      </div>
      <div class="hours">
        {hoursOf(from, now).map((at) => (
          <span key={at} style={{ left: place(at) }}>
            {clockTime(at)}
          </span>
        ))}
        <span class={now} style={{ left: now === 'first' ? '0' : '100%' }}>
          {messages.timeline.now}
        </span>
      </div>
    </div>
  )
}

/** The hours that get an axis label. Labels that would touch an edge, or overlap the "now" label on a phone, are left out. */
function hoursOf(from: number, now: 'first' | 'last'): readonly number[] {
  const first = new Date(from)
  first.setMinutes(60, 0, 0)
  const [left, right] = now === 'first' ? [7, 1.5] : [1.5, 7]
  return Array.from({ length: 24 }, (_, hour) => first.getTime() + hour * HOUR).filter(
    (at) =>
      new Date(at).getHours() % LABEL_INTERVAL_HOURS === 0 &&
      at > from + left * HOUR &&
      at < from + DAY - right * HOUR,
  )
}
