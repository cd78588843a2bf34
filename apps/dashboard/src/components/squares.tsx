import type { TaskSquares } from '@askee/client'
import type { JSX } from 'preact'
import { count, messages } from '../i18n/index.ts'

/** Besides a task's states, a volunteer's picture has `done` for the work of others and `ticked` for its own. */
export type SquareState =
  'accepted' | 'answered' | 'running' | 'pending' | 'failed' | 'undecidable' | 'done' | 'ticked'
type Square = Partial<Record<SquareState, number>>

/** The distance between two squares in pixels, where there is room. */
const MAX_PITCH = 56
/** About how many times wider than high the picture is. */
const ASPECT = 4
/** The side of a square, in a cell of 10 by 10. */
const SIDE = 9
/** The mark of an own, accepted task, in a square of 9 by 9. */
export const TICK = 'M2.6 4.7l1.3 1.3 2.5-2.9'
/** A square with several of these states shows the first. */
const SIGNS = [
  ['failed', 'M3 3l3 3M6 3l-3 3'],
  ['ticked', TICK],
  ['undecidable', 'M3 4.5h3'],
] as const

/** A job as squares that fill. Each state has its own shape, and the legend gives the same counts as text. */
export function Squares(props: {
  picture: TaskSquares<SquareState>
  /** The states to count in the legend, in order. States without tasks are left out. */
  labels: Partial<Record<SquareState, string>>
  /** Draws one row without a legend, for a list. */
  isSmall?: boolean
  selected?: number | undefined
  onSelect?(square: number): void
}): JSX.Element {
  const { picture, labels, isSmall, selected, onSelect } = props
  const { size, squares } = picture
  const text = messages.squares
  const rows = isSmall ? 1 : chooseRows(squares.length)
  const columns = Math.max(1, Math.ceil(squares.length / rows))
  const countStates = (some: readonly Square[]) =>
    (Object.keys(labels) as SquareState[])
      .map((state) => ({ state, tasks: some.reduce((sum, square) => sum + (square[state] ?? 0), 0) }))
      .filter(({ tasks }) => tasks > 0)
  const describe = (some: readonly Square[]): string[] =>
    countStates(some).map(({ state, tasks }) => `${labels[state]}: ${count(tasks)}.`)
  const scale = size > 1 ? [text.scale(size)] : []
  const select = ({ target }: Event): void => {
    const square = (target as Element).closest('g')?.dataset.square
    if (square !== undefined) onSelect?.(Number(square))
  }
  return (
    <div class={isSmall ? 'squares squares-row' : 'squares'} data-selectable={onSelect !== undefined}>
      {/* biome-ignore lint/a11y/useKeyWithClickEvents: the keyboard reaches the same tasks in their list */}
      <svg
        role="img"
        aria-label={[text.picture, ...describe(squares), ...scale].join(' ')}
        viewBox={`-.5 -.5 ${10 * columns} ${10 * rows}`}
        width={columns * (isSmall ? MAX_PITCH / 4 : MAX_PITCH)}
        onClick={select}
      >
        {squares.map((square, index) => (
          <g
            key={index}
            data-square={index}
            data-selected={index === selected || undefined}
            transform={`translate(${10 * (index % columns)} ${10 * Math.floor(index / columns)})`}
          >
            {onSelect && <title>{[nameRange(picture, index), ...describe([square])].join('\n')}</title>}
            <Shape square={square} />
          </g>
        ))}
      </svg>
      {!isSmall && (
        <ul class="squares-key small">
          {countStates(squares).map(({ state, tasks }) => (
            <li key={state} data-state={state}>
              <svg viewBox="0 0 9 9" aria-hidden="true">
                <Shape square={{ [state]: 1 }} />
              </svg>
              {labels[state]} <b>{count(tasks)}</b>
            </li>
          ))}
          {size > 1 && <li class="quiet">{scale}</li>}
        </ul>
      )}
    </div>
  )
}

/** The positions of a square's tasks, such as "Tasks 11 to 20". */
export function nameRange({ size, squares }: TaskSquares<SquareState>, index: number): string {
  const [first, last] = [index * size + 1, index * size + countTasks(squares[index] ?? {})]
  return first < last ? messages.squares.range({ first, last }) : messages.campaigns.task(first)
}

/** Prefers a number of rows that leaves no gap in the last. */
function chooseRows(squares: number): number {
  const rows = Math.max(1, Math.floor(Math.sqrt(squares / ASPECT)))
  return [rows, rows + 1, rows + 2].find((one) => squares % one === 0) ?? rows
}

function countTasks(square: Square): number {
  return Object.values(square).reduce((sum, tasks) => sum + tasks, 0)
}

function Shape({ square }: { square: Square }): JSX.Element {
  const { accepted = 0, done = 0, ticked = 0, answered = 0, running = 0 } = square
  const share = (accepted + done + ticked + answered / 2) / countTasks(square)
  // One task in thousands must keep a square from looking empty or full.
  const height = SIDE * (share % 1 === 0 ? share : Math.min(0.88, Math.max(0.12, share)))
  const [sign, path] = SIGNS.find(([state]) => square[state]) ?? []
  return (
    <>
      <rect class="square" width={SIDE} height={SIDE} rx="1" />
      <rect
        class={done > 0 && ticked === 0 ? 'square-fill pale' : 'square-fill'}
        y={SIDE - height}
        width={SIDE}
        height={height}
        rx="1"
      />
      {running + answered > 0 && <rect class="square-ring" x=".4" y=".4" width="8.2" height="8.2" rx=".6" />}
      {sign && ['square-halo', 'square-sign'].map((name) => <path class={name} data-sign={sign} d={path} />)}
    </>
  )
}
