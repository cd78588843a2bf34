import type { ConsentView, ControlClient, ExpiringConsentView } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionButton, type ActionRunner, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Icon, Loading } from '../components/basics.tsx'
import { Button } from '../components/controls.tsx'
import { messages, requesterName, span } from '../i18n/index.ts'
import { describeWorkState } from '../i18n/status-text.ts'
import { ProjectHomes } from '../project/helped.tsx'
import { canWorkNow, WORK_NOW } from '../status/work-now.ts'
import { type ProjectFace, ProjectHeading } from './project.tsx'
import { WindowLink } from './window-link.tsx'

/** What follows an answer: the first task, a trial's remaining time, or the offer to continue. */
export function PromptOutcome({ consent, face }: { consent: ConsentView; face: ProjectFace }): JSX.Element {
  const text = messages.prompt
  const actions = useActionRunner()
  const now = useNow()
  const { value, error, reload } = useAgentQuery(
    (agent) => Promise.all([agent.state(), agent.expiringConsents()]),
    consent.phase,
  )
  if (value === undefined) return <Loading error={error} />
  const [state, all] = value
  const expiring = all.find(({ id }) => id === consent.id)
  const { say, because } = describeWorkState(state, messages)
  const offersWork = consent.live && (expiring?.isTrial ?? true) && canWorkNow(state)
  const work = (agent: ControlClient) => agent.runAnyway(WORK_NOW).then(reload)
  return (
    <>
      <ProjectHeading face={consent.live ? {} : face} say={describeConsent(consent, expiring)} />
      {consent.live && (
        <p class="state" data-state={state.state} role="status">
          <Icon name={state.state === 'working' ? 'working' : 'waiting'} />
          <span>
            {say} <span class="quiet">{because}</span>
          </span>
        </p>
      )}
      {expiring?.isTrial && consent.live && <p role="timer">{text.left(span(consent.expires - now))}</p>}
      {offersWork && (
        <div class="offer">
          <ActionButton class="button" text={text.workNow} actions={actions} act={work} />
          <p class="quiet small">{text.workNowNote}</p>
        </div>
      )}
      {expiring !== undefined && (
        <Continuation consent={expiring} actions={actions} now={now} onRenewed={reload} />
      )}
      <ErrorAlert error={actions.error} />
      <ProjectHomes running={state.running} only={consent.requester} />
      <footer class="bottom">
        <WindowLink text={messages.tray.open} screen="now" />
        <Button text={text.close} onClick={() => window.close()} />
      </footer>
    </>
  )
}

export function describeConsent(consent: ConsentView, expiring: ExpiringConsentView | undefined): string {
  const [who, at] = [requesterName(consent.name), consent.expires]
  const { expiry, prompt } = messages
  if (expiring === undefined) return consent.live ? prompt.agreed({ who, at }) : prompt.over(who)
  if (consent.live) return (expiring.isTrial ? expiry.trialEnds : expiry.expires)({ who, at })
  return (expiring.isTrial ? expiry.trialEnded : expiry.expired)(who)
}

function Continuation(props: {
  consent: ExpiringConsentView
  actions: ActionRunner
  now: number
  onRenewed(): void
}): JSX.Element {
  const { consent, actions, now, onRenewed } = props
  const text = messages.expiry
  if (consent.continuesForMs === null) return <p>{text.noInvitation}</p>
  const go = async (agent: ControlClient): Promise<void> => {
    const { id } = await agent.continueConsent(consent.id)
    if (id === consent.id) onRenewed()
    else location.assign(`#prompt/${id}`)
  }
  return (
    <div class="offer">
      <ActionButton
        class="button"
        text={text.continue(now + consent.continuesForMs)}
        actions={actions}
        act={go}
      />
      <p class="quiet small">{text.sameTerms}</p>
    </div>
  )
}

/** The current time, updated every second. */
export function useNow(): number {
  const [now, setNow] = useState(Date.now)
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 1000)
    return () => clearInterval(timer)
  }, [])
  return now
}
