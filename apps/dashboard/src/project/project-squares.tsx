import { divideIntoSquares, type ProjectView } from '@askee/client'
import type { JSX } from 'preact'
import { Squares } from '../components/squares.tsx'
import { messages } from '../i18n/index.ts'
import { listOwnRuns } from './own-runs.ts'

const MAX_JOBS = 3
const MAX_SQUARES = 200

/** A project's open jobs, or else its latest, with this computer's tasks marked. */
export function ProjectSquares({ jobs }: Pick<ProjectView, 'jobs'>): JSX.Element {
  const open = jobs.filter(({ ended }) => ended === null)
  const shown = open.length > 0 ? open.slice(0, MAX_JOBS) : jobs.slice(0, 1).filter(({ own }) => own?.length)
  return (
    <>
      {shown.map((job) => {
        const { id, purpose, progress, contributed, own = [] } = job
        const picture = divideIntoSquares(listOwnRuns(job), MAX_SQUARES)
        return (
          <div key={id} class="helped-job">
            <p>
              <span>{messages.quoted(purpose)}</span>{' '}
              <span class="quiet">
                {progress && messages.now.campaignDone({ done: progress.done, all: progress.tasks })}
              </span>
            </p>
            {picture.squares.length > 0 && <Squares picture={picture} labels={messages.squares.own} />}
            {contributed > own.length && <p class="quiet small">{messages.impact.yours(contributed)}</p>}
          </div>
        )
      })}
    </>
  )
}
