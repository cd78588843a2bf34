import type { ProjectView, RunningTaskView } from '@askee/client'
import type { ComponentChildren, JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { getControlClient, useAgentQuery } from '../agent/connection.ts'
import { ActionButton, type ActionRunner } from '../components/actions.tsx'
import { RunningTasks } from '../components/running-tasks.tsx'
import { useProjects } from '../facts/queries.ts'
import { messages, requesterName } from '../i18n/index.ts'
import { describeTime, saveContributionCard } from './card.ts'
import { NewsRow, ProjectText, usePicture } from './content.tsx'
import { ProjectSquares } from './project-squares.tsx'

/** Older news is one click away. */
const OPEN_NEWS = 1

/** The projects with a live consent, each with its running tasks and its latest news. @param only one project's node ID */
export function ProjectHomes(props: {
  running: readonly RunningTaskView[]
  only?: string
  controls?(node: string): ComponentChildren
  actions: ActionRunner
}): JSX.Element {
  const { running, only, actions } = props
  const { value = [], reload } = useProjects()
  const shown = value.filter(({ live, node }) => live && (only ?? node) === node)
  // A new project may not answer before it has sent the first task.
  const key = shown.map(({ node, totals }) => `${node} ${totals.tasks > 0 || running.length > 0}`).join()
  useEffect(() => {
    if (key !== '')
      getControlClient()
        .refreshProjects()
        .then(reload, () => undefined)
  }, [key])
  return (
    <>
      {shown.map((project) => (
        <HelpedProject
          key={project.node}
          project={project}
          isLinked={only === undefined}
          running={running.filter(({ requester }) => requester === project.node)}
          actions={actions}
          controls={props.controls?.(project.node)}
        />
      ))}
    </>
  )
}

/** The projects that this computer worked for and no longer helps. */
export function FormerProjects({ actions }: { actions: ActionRunner }): JSX.Element {
  const { value = [] } = useAgentQuery((agent) => agent.projects())
  return (
    <>
      {value
        .filter(({ live, totals }) => !live && totals.tasks + totals.cpuTimeMs > 0)
        .map((project) => (
          <HelpedProject key={project.node} project={project} actions={actions} />
        ))}
    </>
  )
}

/** One project: what this computer gave, how far its jobs are, and its news. */
function HelpedProject(props: {
  project: ProjectView
  running?: readonly RunningTaskView[]
  /** False in the prompt, which is too small for other screens. */
  isLinked?: boolean
  controls?: ComponentChildren
  actions: ActionRunner
}): JSX.Element {
  const { project, running, isLinked = true, actions } = props
  const { name, consent, profile, totals, jobs, news } = project
  const text = messages.impact
  const isBrief = !isLinked
  const picture = usePicture(profile?.picture)
  const title = requesterName(name)
  const given = [
    ...(totals.tasks > 0 ? [text.tasks(totals.tasks)] : []),
    ...(totals.cpuTimeMs >= 1000 ? [describeTime(totals)] : []),
  ]
  const rows = news.slice(0, isBrief ? 1 : undefined).map((item) => <NewsRow key={item.id} item={item} />)
  return (
    <section class="part project">
      <div class="face">
        {picture !== undefined && <img src={picture} alt="" />}
        <div>
          <h2>{consent === null || !isLinked ? title : <a href={`#consent/${consent}`}>{title}</a>}</h2>
          <p class="total">{given.length > 0 ? `${text.inAll}: ${given.join(' · ')}` : text.none}</p>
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
        {props.controls}
      </div>
      <ProjectSquares jobs={jobs} />
      <ul class="tasks meters">
        {running?.length ? <RunningTasks tasks={running} /> : <Thanks jobs={jobs} />}
      </ul>
      <ul class="news">{rows.slice(0, OPEN_NEWS)}</ul>
      {isBrief && news.length === 0 && profile?.about && <ProjectText text={profile.about} />}
      {rows.length > OPEN_NEWS && (
        <details>
          <summary>{text.olderNews}</summary>
          <ul class="news">{rows.slice(OPEN_NEWS)}</ul>
        </details>
      )}
      {!isBrief && (profile?.about || profile?.website) && (
        <details>
          <summary>{text.about}</summary>
          <ProjectText text={profile.about} />
          <p class="website">{profile.website}</p>
        </details>
      )}
    </section>
  )
}

/** The jobs that have ended share one row. It has no date, because this computer may learn of an end weeks later. */
function Thanks({ jobs }: Pick<ProjectView, 'jobs'>): JSX.Element | null {
  const over = jobs.filter(({ ended }) => ended !== null)
  if (over.length === 0) return null
  const tasks = over.reduce((sum, { contributed }) => sum + contributed, 0)
  return <li class="thanks">{messages.impact.thanksForJobs({ jobs: over.length, tasks })}</li>
}
