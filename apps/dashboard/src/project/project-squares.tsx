import type { ProjectView } from '@askee/client'
import { divideIntoSquares } from '@askee/client/squares'
import type { JSX } from 'preact'
import { Squares } from '../components/squares.tsx'
import { impactMessages as text } from '../i18n/impact.ts'
import { messages } from '../i18n/index.ts'
import { countDone, listOwnRuns } from './own-runs.ts'

const MAX_JOBS = 3
const MAX_SQUARES = 200

/** A project's open jobs, or else its latest, with this computer's tasks marked. */
export function ProjectSquares({ jobs }: Pick<ProjectView, 'jobs'>): JSX.Element {
  const open = jobs.filter(({ ended }) => ended === null)
  const shown = open.length > 0 ? open.slice(0, MAX_JOBS) : jobs.slice(0, 1).filter(({ own }) => own.length)
  return (
    <>
      {shown.map((job) => {
        const { id, purpose, progress, contributed, began, own } = job
        // A project's jobs usually share a purpose, and their names are not revealed to volunteers.
        const facts = [
          began && text.jobSince(began),
          progress && text.done({ done: countDone(job), all: progress.tasks }),
        ]
        const picture = divideIntoSquares(listOwnRuns(job), MAX_SQUARES)
        return (
          <div key={id} class="helped-job">
            <p>
              <span>{messages.quoted(purpose)}</span>{' '}
              <span class="quiet">{facts.filter(Boolean).join(' · ')}</span>
            </p>
            {picture.squares.length > 0 && <Squares picture={picture} labels={messages.squares.own} />}
            {contributed > own.length && <p class="quiet small">{text.yours(contributed)}</p>}
          </div>
        )
      })}
    </>
  )
}
