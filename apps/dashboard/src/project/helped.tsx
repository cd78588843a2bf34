import type { ProjectView, RunningTaskView } from '@askee/client'
import type { ComponentChildren, JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { getControlClient, useAgentQuery } from '../agent/connection.ts'
import { RunningTasks } from '../components/running-tasks.tsx'
import { useProjects } from '../facts/queries.ts'
import { impactMessages as text } from '../i18n/impact.ts'
import { NewsRow, ProjectText, usePicture } from './content.tsx'
import { Contribution } from './contribution.tsx'

/** Older news is one click away. */
const OPEN_NEWS = 1

/** The projects with a live consent, each with its running tasks and its latest news. @param only one project's node ID */
export function ProjectHomes(props: {
  running: readonly RunningTaskView[]
  only?: string
  controls?(node: string): ComponentChildren
}): JSX.Element {
  const { running, only } = props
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
          controls={props.controls?.(project.node)}
        />
      ))}
    </>
  )
}

/** The projects that this computer worked for and no longer helps. */
export function FormerProjects(): JSX.Element {
  const { value = [] } = useAgentQuery((agent) => agent.projects())
  return (
    <>
      {value
        .filter(({ live, totals }) => !live && totals.tasks + totals.cpuTimeMs > 0)
        .map((project) => (
          <HelpedProject key={project.node} project={project} />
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
}): JSX.Element {
  const { project, running = [], isLinked = true } = props
  const { consent, profile, news } = project
  const isBrief = !isLinked
  const rows = news.slice(0, isBrief ? 1 : undefined).map((item) => <NewsRow key={item.id} item={item} />)
  return (
    <Contribution
      project={project}
      picture={usePicture(profile?.picture)}
      href={consent !== null && isLinked ? `#consent/${consent}` : undefined}
      controls={props.controls}
      tasks={
        running.length > 0 && (
          <ul class="tasks meters">
            <RunningTasks tasks={running} />
          </ul>
        )
      }
    >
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
    </Contribution>
  )
}
