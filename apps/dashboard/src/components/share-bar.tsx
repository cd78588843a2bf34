import type { JSX } from 'preact'

const MAX_CELLS = 32
/** The gap between two cells, in percent of the width. */
const GAP = 0.8

/** A decorative bar with a cell for each unit, of which `used` are filled. */
export function ShareBar({ used, total }: { used: number; total: number }): JSX.Element {
  const cells = Math.max(1, Math.min(MAX_CELLS, Math.round(total)))
  const pitch = (100 + GAP) / cells
  const cell = (index: number, part: number): JSX.Element => (
    <rect
      x={`${index * pitch}%`}
      width={`${Math.max(0, Math.min(1, part)) * (pitch - GAP)}%`}
      height="8"
      rx="2"
    />
  )
  return (
    <svg class="share-bar" aria-hidden="true">
      <g>{Array.from({ length: cells }, (_, index) => cell(index, 1))}</g>
      {Array.from({ length: cells }, (_, index) => cell(index, (used / total) * cells - index))}
    </svg>
  )
}
