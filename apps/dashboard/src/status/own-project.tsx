import type { ControlClient, VolunteerPageView } from '@askee/client'
import type { JSX } from 'preact'
import { Caption, ListSection } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { computerName, messages } from '../i18n/index.ts'
import type { StatusText } from '../i18n/status-text.ts'
import { type JobEntry, JobListRow, listJobs } from '../screens/campaigns.tsx'
import { volunteerName, WaitingVolunteers } from '../volunteers/manage.tsx'

const MAX_JOBS = 3
const MAX_COMPUTERS = 6

export interface OwnProject {
  /** Stalled jobs first, then those that run, then the newest. */
  readonly jobs: readonly JobEntry[]
  readonly computers: VolunteerPageView
}

/** A server counts as a project from its first start, so that its window leads to Invite. */
export async function hasInvitationOrServes(agent: ControlClient): Promise<boolean> {
  return (await agent.invitations()).length > 0 || (await agent.ownProject()).domain !== undefined
}

/** Returns null if this computer has never asked anybody for help. */
export async function loadOwnProject(agent: ControlClient): Promise<OwnProject | null> {
  const campaigns = await agent.campaigns()
  if (campaigns.length === 0 && !(await hasInvitationOrServes(agent))) return null
  const [jobs, computers] = await Promise.all([
    agent.jobs(),
    agent.volunteers({ sort: 'state', limit: MAX_COMPUTERS }),
  ])
  const urgency = ({ state, stall }: JobEntry): number => (stall ? 2 : Number(state === 'running'))
  return { jobs: listJobs(jobs, campaigns).sort((a, b) => urgency(b) - urgency(a)), computers }
}

export function describeOwnProject({ jobs, computers: { totals } }: OwnProject): StatusText {
  const { volunteers, campaigns, now, quoted } = messages
  const helpers = totals.volunteers > 0 ? volunteers.say(totals.volunteers) : volunteers.nobody
  const running = jobs.filter(({ state }) => state === 'running').length
  const [first] = jobs
  if (first?.stall !== undefined)
    return { say: now.stalled({ name: quoted(first.name), cause: first.stall }), because: '' }
  return running > 0 ? { say: campaigns.say(running), because: helpers } : { say: helpers, because: '' }
}

/** A researcher's next step: more computers while there are none or a job waits for them, and otherwise a job. */
export function OwnProjectActions({ project: { jobs, computers } }: { project: OwnProject }): JSX.Element {
  const needsComputers = jobs[0]?.needsComputers || computers.totals.volunteers === 0
  return (
    <div class="acts">
      <LinkButton
        text={messages.nav['new-job']}
        class={needsComputers ? 'plain' : 'button'}
        href="#new-job"
      />
      <LinkButton text={messages.jobs.invite} class={needsComputers ? 'button' : 'plain'} href="#invite" />
    </div>
  )
}

/** The jobs that matter now, and the computers that work on them. */
export function OwnProjectLists({ project: { jobs, computers } }: { project: OwnProject }): JSX.Element {
  const more = (hidden: number, href: string) =>
    hidden > 0 ? <a href={href}>{messages.trust.more(hidden)}</a> : undefined
  const listed = computers.volunteers.filter(({ state }) => state !== 'waiting')
  return (
    <>
      {computers.totals.states.waiting !== undefined && <WaitingVolunteers />}
      {jobs.length > 0 && (
        <ListSection
          title={messages.nav.campaigns}
          note={more(jobs.length - MAX_JOBS, '#campaigns')}
          class="tasks job-list"
        >
          {jobs.slice(0, MAX_JOBS).map((job, index) => (
            <JobListRow key={job.link} job={job} isLarge={index === 0 && job.state === 'running'} />
          ))}
        </ListSection>
      )}
      {listed.length > 0 && (
        <ListSection
          title={messages.nav.volunteers}
          note={more(computers.matches - MAX_COMPUTERS, '#volunteers')}
          class="computers"
        >
          {listed.map((computer) => (
            <li key={computer.node}>
              <Caption
                href={`#volunteer/${computer.node}`}
                text={volunteerName(computer) ?? computerName(computer.node)}
                note={messages.volunteers.states[computer.state][0]}
              />
            </li>
          ))}
        </ListSection>
      )}
    </>
  )
}
