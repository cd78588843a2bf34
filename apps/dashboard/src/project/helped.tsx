import type { ProjectView } from '@askee/client'
import type { JSX } from 'preact'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { Caption } from '../components/basics.tsx'
import { messages, requesterName, span } from '../i18n/index.ts'
import { saveContributionCard } from './card.ts'
import { NewsRow, ProjectText, usePicture } from './content.tsx'

const MAX_JOBS = 3
/** Older news is one click away. */
const OPEN_NEWS = 2

/** One project on the Impact screen: what this computer gave, how far its jobs are, and its news. */
export function HelpedProject({
  project,
  actions,
}: {
  project: ProjectView
  actions: ActionRunner
}): JSX.Element {
  const { name, consent, profile, totals, jobs, news } = project
  const text = messages.impact
  const picture = usePicture(profile?.picture)
  const title = requesterName(name)
  const given = [
    ...(totals.tasks > 0 ? [text.tasks(totals.tasks)] : []),
    ...(totals.cpuTimeMs >= 1000 ? [text.time(span(totals.cpuTimeMs))] : []),
  ]
  const rows = news.map((item) => <NewsRow key={item.id} item={item} />)
  return (
    <section class="part project">
      <div class="face">
        {picture !== undefined && <img src={picture} alt="" />}
        <div>
          <h2>{consent === null ? title : <a href={`#consent/${consent}`}>{title}</a>}</h2>
          <p>{given.join(' · ') || text.none}</p>
          {given.length > 0 && (
            <ActionButton
              text={text.card.save}
              label={`${text.card.save}: ${title}`}
              class="link"
              actions={actions}
              act={() => saveContributionCard(project, picture)}
            />
          )}
        </div>
      </div>
      <ul class="tasks meters">
        {jobs.slice(0, MAX_JOBS).map((job) => (
          <HelpedJob key={job.id} job={job} />
        ))}
      </ul>
      <ul class="news">{rows.slice(0, OPEN_NEWS)}</ul>
      {rows.length > OPEN_NEWS && (
        <details>
          <summary>{text.olderNews}</summary>
          <ul class="news">{rows.slice(OPEN_NEWS)}</ul>
        </details>
      )}
      {(profile?.about || profile?.website) && (
        <details>
          <summary>{text.about}</summary>
          <ProjectText text={profile.about} />
          <p class="website">{profile.website}</p>
        </details>
      )}
    </section>
  )
}

function HelpedJob({ job }: { job: ProjectView['jobs'][number] }): JSX.Element {
  const { contributed, progress, ended } = job
  const text = messages.impact
  const purpose = messages.quoted(job.purpose)
  if (ended !== null) {
    const thanks = progress?.state === 'finished' ? text.thanksFinished : text.thanksEnded
    return (
      <li class="thanks">
        <Caption text={thanks({ at: ended, tasks: contributed })} note={purpose} />
      </li>
    )
  }
  return (
    <li>
      <Caption text={purpose} note={text.yours(contributed)} />
      {progress !== null && (
        <>
          <progress max={progress.tasks} value={progress.done} aria-label={messages.now.campaignProgress} />
          <span class="number quiet">
            {messages.now.campaignDone({ done: progress.done, all: progress.tasks })}
          </span>
        </>
      )}
    </li>
  )
}
