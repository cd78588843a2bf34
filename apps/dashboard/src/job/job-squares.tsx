import { divideIntoSquares } from '@askee/client'
import type { JSX } from 'preact'
import { Squares } from '../components/squares.tsx'
import { messages } from '../i18n/index.ts'

const MAX_SQUARES = 120
const MAX_SMALL_SQUARES = 12

/** A job of this project from its counts alone, so the squares are sorted by state. A `QueuedJob` has these counts. */
export function JobSquares(props: {
  job: { readonly tasks: number; readonly succeeded: number; readonly failed: number }
  isSmall?: boolean
}): JSX.Element {
  const { job, isSmall = false } = props
  const { accepted, failed } = messages.campaigns.states
  const runs = [
    ['accepted', job.succeeded],
    ['failed', job.failed],
    ['pending', Math.max(0, job.tasks - job.succeeded - job.failed)],
  ] as const
  return (
    <Squares
      picture={divideIntoSquares(runs, isSmall ? MAX_SMALL_SQUARES : MAX_SQUARES)}
      labels={{ accepted, failed, pending: messages.squares.open }}
      isSmall={isSmall}
    />
  )
}
