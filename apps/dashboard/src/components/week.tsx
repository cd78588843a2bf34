import type { MinuteSpan } from '@askee/idle/governor/rules'
import type { JSX } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { useWindowEvent } from '../hooks.ts'
import { messages } from '../i18n/index.ts'
import { optionsOf } from './controls.tsx'
import { classifyHourCoverage, HOUR_PRESETS, type HourOfWeek, setHoursInRectangle } from './hours.ts'

const HOURS = Array.from({ length: 24 }, (_, hour) => hour)
/** Hours that have a label. */
const LABELED_HOURS = HOURS.filter((hour) => hour % 2 === 0)
/** Matches narrow screens, on which the style sheet shows each day as a column instead of a row. */
const NARROW_SCREEN_QUERY = '(max-width: 720px)'
const STEPS: Readonly<Record<string, readonly [right: number, down: number]>> = {
  ArrowRight: [1, 0],
  ArrowLeft: [-1, 0],
  ArrowDown: [0, 1],
  ArrowUp: [0, -1],
}

/** A mouse drag in progress. */
interface Stroke {
  readonly from: HourOfWeek
  readonly isAllowed: boolean
  readonly before: readonly MinuteSpan[]
}

/**
 * Presets, and a grid in which the user selects the week's hours by clicking or dragging. The arrow keys move the focus, Space
 * toggles an hour, and Shift with an arrow key acts like dragging.
 */
export function WeekScheduleGrid(props: {
  labelledBy: string
  hours: readonly MinuteSpan[]
  onChange: (hours: readonly MinuteSpan[]) => void
}): JSX.Element {
  const { hours, onChange } = props
  const stroke = useRef<Stroke | null>(null)
  /** Whether pressing the pointer has already toggled a cell, which the click that follows must not toggle again. */
  const isDrawn = useRef(false)
  const [active, setActive] = useState<HourOfWeek>({ day: 0, hour: 0 })
  useWindowEvent('pointerup', () => {
    stroke.current = null
  })

  const draw = (to: HourOfWeek): void => {
    if (stroke.current === null) return
    const { from, isAllowed, before } = stroke.current
    onChange(setHoursInRectangle(before, [from, to], isAllowed))
  }
  const begin = (from: HourOfWeek, { pointerType, button }: PointerEvent): void => {
    // A touch drag scrolls the page instead of painting.
    isDrawn.current = pointerType !== 'touch' && button === 0
    if (!isDrawn.current) return
    stroke.current = { from, isAllowed: classifyHourCoverage(hours, from) !== 'all', before: hours }
    draw(from)
  }
  const move = (from: HourOfWeek, event: KeyboardEvent): void => {
    const [right, down] = STEPS[event.key] ?? [0, 0]
    if (right === 0 && down === 0) return
    event.preventDefault()
    const isUpright = matchMedia(NARROW_SCREEN_QUERY).matches
    const to = { day: from.day + (isUpright ? right : down), hour: from.hour + (isUpright ? down : right) }
    const next = document.getElementById(idOf(to))
    if (next === null) return
    if (event.shiftKey)
      onChange(setHoursInRectangle(hours, [from, to], classifyHourCoverage(hours, from) === 'all'))
    next.focus()
  }

  return (
    <fieldset aria-labelledby={props.labelledBy}>
      <div class="presets">
        {optionsOf(messages.rules.presets).map(([preset, name]) => (
          <label key={preset} class="check">
            <input
              type="radio"
              name="hours-preset"
              checked={JSON.stringify(hours) === JSON.stringify(HOUR_PRESETS[preset])}
              onChange={() => onChange(HOUR_PRESETS[preset])}
            />
            {name}
          </label>
        ))}
      </div>
      <p class="week-key quiet small">
        <span>
          <i class="work" />
          {messages.rules.allowed}
        </span>
        <span>
          <i />
          {messages.rules.forbidden}
        </span>
      </p>
      {/* Chromium 83 cannot lay out a fieldset as a grid. */}
      <div class="week">
        {LABELED_HOURS.map((hour) => (
          <span key={hour} class="hour" aria-hidden="true" style={{ '--hour': String(hour) }}>
            {hour}:00
          </span>
        ))}
        {messages.days.map((name, day) => (
          <div key={name} style={{ '--day': String(day) }}>
            <span class="day" aria-hidden="true">
              {name}
            </span>
            {HOURS.map((hour) => {
              const cell = { day, hour }
              const share = classifyHourCoverage(hours, cell)
              return (
                <input
                  key={hour}
                  type="checkbox"
                  id={idOf(cell)}
                  aria-label={messages.rules.hour({ day: name, hour, isCut: share === 'some' })}
                  checked={share === 'all'}
                  indeterminate={share === 'some'}
                  tabIndex={active.day === day && active.hour === hour ? 0 : -1}
                  style={{ '--hour': String(hour) }}
                  onPointerDown={(event) => begin(cell, event)}
                  onPointerEnter={() => draw(cell)}
                  onClick={(event) => {
                    // Clicks from the keyboard have `detail` 0 and were not painted.
                    if (isDrawn.current && event.detail > 0) event.preventDefault()
                  }}
                  onChange={(event) =>
                    onChange(setHoursInRectangle(hours, [cell, cell], event.currentTarget.checked))
                  }
                  onKeyDown={(event) => move(cell, event)}
                  onFocus={() => setActive(cell)}
                />
              )
            })}
          </div>
        ))}
      </div>
    </fieldset>
  )
}

function idOf({ day, hour }: HourOfWeek): string {
  return `hour-${day}-${hour}`
}
