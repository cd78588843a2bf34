import { type ConsentView, type ControlClient, isWaitingInvitation, type WorkStateView } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { usePolledStatus } from '../agent/polling.ts'
import { ActionButton, type ActionRunner, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Fold, Headline, Loading } from '../components/basics.tsx'
import { LinkButton } from '../components/controls.tsx'
import { OwnTransfers } from '../components/transfers.tsx'
import { MeshFacts } from '../facts/mesh-facts.tsx'
import { alarmMessages } from '../i18n/alarms.ts'
import { messages } from '../i18n/index.ts'
import { describeActivity, type StatusText } from '../i18n/status-text.ts'
import { FormerProjects, ProjectHomes } from '../project/helped.tsx'
import { RecoveryCodeSection } from '../recovery/code.tsx'
import { RestoreOffer } from '../recovery/form.tsx'
import { AdmissionNotices } from '../status/admission.tsx'
import { Alarms } from '../status/alarms.tsx'
import { StatusAlerts } from '../status/alerts.tsx'
import { ConsentControls, EndedConsents, SuspendedConsents, WaitingInvitations } from '../status/consents.tsx'
import { RuleSwitches, WorkControls } from '../status/controls.tsx'
import { DamageAlert } from '../status/damage.tsx'
import { ExpiryNotices } from '../status/expiry.tsx'
import { IdleReasons } from '../status/idle-reasons.tsx'
import {
  describeOwnProject,
  loadOwnProject,
  type OwnProject,
  OwnProjectActions,
  OwnProjectLists,
} from '../status/own-project.tsx'
import { findSituation, type Situation } from '../status/situation.ts'
import { Usage } from '../status/usage.tsx'
import { Welcome } from '../status/welcome.tsx'
import { useReloadOnArrival } from '../volunteers/arrivals.tsx'
import { NewVersionNotice } from './new-version.tsx'

/** Loads the state together with the consents and the alarms, so that they never disagree about the situation. */
async function loadComputer(agent: ControlClient) {
  const [work, consents, alarms] = await Promise.all([agent.state(), agent.consents('all'), agent.alarms()])
  const isNew = consents.every(({ textDigest }) => textDigest === null)
  return { work, consents, alarms, isNew, isRestored: isNew && (await agent.personality()).recovery !== null }
}

/** Now, the home screen. @param props.id the fold to open: `why`, `impact` or `consents` */
export function StatusScreen({ id }: { id: string }): JSX.Element {
  const { value, error, reload } = useAgentQuery(loadComputer)
  const own = useAgentQuery(loadOwnProject)
  const status = usePolledStatus()
  const actions = useActionRunner()
  const [hasJustRestored, setJustRestored] = useState(false)
  const project = own.value
  useReloadOnArrival(project, own.reload)
  // A job that begins or stalls, and a volunteer that leaves, cause no event.
  const tick = project ? status.value : status.value?.campaigns.running.length || undefined
  useEffect(() => {
    if (tick !== undefined) own.reload()
  }, [tick])
  // Neither do most alarms.
  const polledAlarms = status.value?.alarms.map(({ id }) => id).join()
  useEffect(() => {
    if (value && polledAlarms !== undefined && polledAlarms !== value.alarms.map(({ id }) => id).join())
      reload()
  }, [status.value])
  if (value === undefined || (project === undefined && own.error === undefined))
    return <Loading error={error} />

  const { work, consents, alarms, isNew } = value
  const hasAlarm = alarms.length > 0
  const situation = findSituation({ ...value, hasProject: Boolean(project) })
  const live = consents.filter((consent) => consent.live)
  const waiting = consents.filter((consent) => isWaitingInvitation(consent, Date.now()))
  const suspended = consents.filter(({ phase }) => phase === 'suspended')
  const helped = new Set([...live, ...suspended].map(({ requester }) => requester))
  const ended = consents.filter((consent) => !helped.has(consent.requester) && !waiting.includes(consent))
  const isVolunteer = situation === 'volunteer'
  // Only the answer to its alarm resumes the work for a suspected project.
  const suspects = new Set(alarms.map(({ node }) => node))
  const resumable = suspended.filter(({ requester }) => !suspects.has(requester))
  const needsConsent = !hasAlarm && ['newcomer', 'restored', 'inactive'].includes(situation)
  const { say, because } = describe(situation, work, project, waiting.length > 0)
  const lists = project && <OwnProjectLists project={project} />
  const hasRunningJob = project?.jobs[0]?.state === 'running'
  const hasBegun = project && project.jobs.length + project.computers.matches > 0
  const mayRestore = situation === 'newcomer' || (situation === 'researcher' && isNew && !hasBegun)
  const controls = { work, actions, reload }
  return (
    <>
      {hasAlarm ? (
        <Headline say={alarmMessages.alarms.say(alarms.length)} because={say} />
      ) : (
        <Headline say={say} because={because || undefined} />
      )}
      <Alarms alarms={alarms} reload={reload} />
      {work.damage && <DamageAlert damage={work.damage} actions={actions} reload={reload} />}
      {status.value && <StatusAlerts status={status.value} />}
      {situation !== 'retired' && <AdmissionNotices reasons={work.reasons} />}
      {situation !== 'retired' && <ExpiryNotices actions={actions} />}

      {isVolunteer && <WorkControls {...controls} />}
      {situation === 'retired' && <Return consents={live} actions={actions} reload={reload} />}
      {situation === 'researcher' && project && <OwnProjectActions project={project} />}
      {needsConsent && situation !== 'newcomer' && waiting.length + suspended.length === 0 && (
        <OpenInvitation />
      )}
      <ErrorAlert error={actions.error ?? own.error} />
      <NewVersionNotice />
      <SuspendedConsents consents={resumable} isNextStep={needsConsent} actions={actions} reload={reload} />
      <WaitingInvitations consents={waiting} isNextStep={needsConsent && suspended.length === 0} />
      {situation === 'newcomer' && <Welcome isInvited={waiting.length > 0} />}

      {hasRunningJob && lists}
      {work.transfers !== undefined && <OwnTransfers />}
      {live.length > 0 && (
        <ProjectHomes
          key={live.length}
          running={work.running}
          controls={(node) => (
            <ConsentControls
              consents={consents.filter(({ requester }) => requester === node)}
              actions={actions}
            />
          )}
        />
      )}
      {!hasRunningJob && lists}
      {isVolunteer && live.length > 0 && <MeshFacts peers={status.value?.connections.open} />}

      <div class="folds">
        {isVolunteer && <RecoveryCodeSection isReminder />}
        {isVolunteer && (
          <Fold title={messages.now.folds.why} isLazy isTarget={id === 'why'}>
            <IdleReasons {...controls} />
            <RuleSwitches actions={actions} />
          </Fold>
        )}
        {!isNew && (
          <Fold title={messages.now.folds.usage} isLazy isTarget={id === 'impact'}>
            <Usage traffic={status.value?.traffic} />
          </Fold>
        )}
        {ended.length > 0 && (
          <Fold title={messages.consents.over} isLazy isTarget={id === 'consents' && helped.size === 0}>
            <EndedConsents consents={ended} />
            <FormerProjects />
          </Fold>
        )}
        {(mayRestore || hasJustRestored) && (
          <RestoreOffer
            onRestored={() => {
              setJustRestored(true)
              reload()
              scrollTo(0, 0)
            }}
          />
        )}
      </div>
    </>
  )
}

function describe(
  situation: Situation,
  work: WorkStateView,
  project: OwnProject | null | undefined,
  isInvited: boolean,
): StatusText {
  const text = messages.now
  if (situation === 'newcomer') return { say: text.hello, because: text.welcome }
  if (situation === 'retired') return { say: text.retired, because: text.retiredWhy }
  if (situation === 'restored')
    return { say: text.restored, because: isInvited ? text.restoredWhy : text.restoredAlone }
  if (situation === 'researcher' && project) return describeOwnProject(project)
  const { say, because } = describeActivity(work, messages, messages.quoted)
  // The button for that is right below.
  return { say, because: because === text.working ? '' : because }
}

function OpenInvitation(): JSX.Element {
  return (
    <div class="acts">
      <LinkButton text={messages.now.open} class="button" href="#join" />
    </div>
  )
}

/** Takes a retired computer's standing back, which a renewal or a new consent does. */
function Return(props: {
  consents: readonly ConsentView[]
  actions: ActionRunner
  reload(): void
}): JSX.Element {
  const renewable = props.consents.filter(({ renewalsLeft }) => renewalsLeft > 0)
  if (renewable.length === 0) return <OpenInvitation />
  return (
    <div class="acts">
      <ActionButton
        text={messages.now.comeBack}
        class="button"
        actions={props.actions}
        act={(agent) => Promise.all(renewable.map(({ id }) => agent.renew(id, {}))).finally(props.reload)}
      />
    </div>
  )
}
