import type { JSX } from 'preact'
import { count } from '../i18n/index.ts'

const HEIGHT = 64
/** With more bars than this, they are too narrow to be labeled with their values. */
const MAX_LABELED = 16

/** A bar chart with a text alternative for each value. */
export function BarChart({ bars }: { bars: readonly { name: string; value: number }[] }): JSX.Element {
  const maxValue = Math.max(1, ...bars.map(({ value }) => value))
  return (
    <ol class="bars">
      {bars.map(({ name, value }, index) => (
        <li key={String(index)} title={`${name}: ${count(value)}`}>
          {value > 0 && bars.length <= MAX_LABELED && (
            <span class="number small" aria-hidden="true">
              {count(value)}
            </span>
          )}
          <i style={{ height: `${(HEIGHT * value) / maxValue}px` }} />
          <span class="unseen">
            {name}: {count(value)}
          </span>
        </li>
      ))}
      <li class="ends small quiet" aria-hidden="true">
        <span>{bars[0]?.name}</span>
        <span>{bars[bars.length - 1]?.name}</span>
      </li>
    </ol>
  )
}
