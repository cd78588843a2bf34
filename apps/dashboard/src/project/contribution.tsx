/** The window and a browser tab both show this, so it does not import the agent's client. */
import type { ProjectView } from '@askee/client'
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ErrorAlert } from '../components/basics.tsx'
import { Button } from '../components/controls.tsx'
import { impactMessages as text } from '../i18n/impact.ts'
import { requesterName } from '../i18n/index.ts'
import { describeTime, saveContributionCard } from './card.ts'
import { ProjectSquares } from './project-squares.tsx'

export interface ContributionProps {
  project: ProjectView
  /** The data URL of the project's picture. */
  picture: string | undefined
  /** Where the project's name leads. */
  href?: string | undefined
  /** Shown beside the totals. */
  controls?: ComponentChildren
  /** The running tasks. They take the place of the thanks. */
  tasks?: ComponentChildren
  children?: ComponentChildren
}

/** What this computer gave to one project: the totals, the card to share, the jobs as squares, and the thanks. */
export function Contribution(props: ContributionProps): JSX.Element {
  const { project, picture, href } = props
  const { name, totals, jobs, live } = project
  const [error, setError] = useState<unknown>()
  const title = requesterName(name)
  const given = [
    ...(totals.tasks > 0 ? [text.tasks(totals.tasks)] : []),
    ...(totals.cpuTimeMs >= 1000 ? [describeTime(totals)] : []),
  ]
  return (
    <section class="part project">
      <div class="face">
        {picture !== undefined && <img src={picture} alt="" />}
        <div>
          <h2>{href === undefined ? title : <a href={href}>{title}</a>}</h2>
          <p class="total">{given.length > 0 ? `${text.inAll}: ${given.join(' · ')}` : text.none}</p>
          {given.length > 0 && (
            <Button
              text={text.card.save}
              label={`${text.card.save}: ${title}`}
              class="link"
              onClick={() => saveContributionCard(project, picture).then(() => setError(undefined), setError)}
            />
          )}
        </div>
        {props.controls}
      </div>
      <ErrorAlert error={error} />
      {/* Without a consent, the progress of a job is no longer reported. */}
      {live && <ProjectSquares jobs={jobs} />}
      {props.tasks || (live && <Thanks jobs={jobs} />)}
      {props.children}
    </section>
  )
}

/** The jobs that have ended share one row. It has no date, because this computer may learn of an end weeks later. */
function Thanks({ jobs }: Pick<ProjectView, 'jobs'>): JSX.Element | null {
  const over = jobs.filter(({ ended }) => ended !== null)
  if (over.length === 0) return null
  const tasks = over.reduce((sum, { contributed }) => sum + contributed, 0)
  const thank = over.length < jobs.length ? text.thanksForEarlierJobs : text.thanksForJobs
  return <p class="thanks">{thank({ jobs: over.length, tasks })}</p>
}
