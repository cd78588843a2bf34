import { type ControlClient, TRIAL_CHOICES } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { getControlClient, useStatus } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Icon, Loading } from '../components/basics.tsx'
import { Button } from '../components/controls.tsx'
import { EarlierConsent } from '../components/differences.tsx'
import { TranslationNote } from '../components/translation-note.tsx'
import { lookUpWebsite } from '../consent/domain-lookup.ts'
import { messages } from '../i18n/index.ts'
import { practiceMessages } from '../i18n/practice.ts'
import { CopyWarnings, invitationWarnings } from '../invitation/copy-warnings.tsx'
import type { Manifest } from '../invitation/manifest.ts'
import { useBatteryQuestion } from './battery.tsx'
import { useLoginQuestion } from './login.tsx'
import { type ProjectFace, ProjectHeading } from './project.tsx'
import { reviewAgain } from './review-again.ts'
import { EssentialTerms } from './terms.tsx'
import { leavePrompt, WindowLink } from './window-link.tsx'

/** Delay before Agree is enabled. Without it, a link could swap in another invitation just as the user clicks. */
const CLICK_GUARD_MS = 1000

type Review = Awaited<ReturnType<ControlClient['review']>>

/** An invitation on one screen. If the terms do not fit, they scroll behind the pinned buttons. */
export function PromptReview(props: {
  id: string
  manifest: Manifest
  face: ProjectFace
  isPractice: boolean
  onGranted(): void
}): JSX.Element {
  const { id, manifest, face, isPractice, onGranted } = props
  const text = messages.prompt
  const actions = useActionRunner()
  const login = useLoginQuestion(isPractice)
  const battery = useBatteryQuestion()
  const tier = useStatus().value?.executor.tier
  const [review, setReview] = useState<Review>()
  const [isClickable, setClickable] = useState(false)
  const isShown = review !== undefined && tier !== undefined
  useEffect(() => void actions.run(async () => setReview(await getControlClient().review(id, {}))), [])
  useEffect(() => {
    const timer = isShown ? setTimeout(() => setClickable(true), CLICK_GUARD_MS) : undefined
    return () => clearTimeout(timer)
  }, [isShown])
  if (!isShown) return <Loading error={actions.error} />

  const agree = async (agent: ControlClient, isTrial: boolean): Promise<void> => {
    await login.apply()
    await battery.apply()
    const { textDigest } = await reviewAgain(agent, review, {}, isTrial)
    await (isTrial ? agent.startTrial(id, textDigest) : agent.agree(id, textDigest))
    return isPractice ? leavePrompt('practice') : onGranted()
  }
  const decline = async (agent: ControlClient): Promise<void> => {
    await agent.refuseConsent(id, 'declined from the tray')
    return isPractice ? leavePrompt('practice') : window.close()
  }
  const checkDomain = async (agent: ControlClient, domain: string): Promise<void> => {
    await lookUpWebsite(agent, domain)
    const checked = await agent.review(id, {})
    setReview(checked)
    if (!checked.domainConfirmed) throw new Error(text.denied(domain))
  }
  const { name, domain, purpose, lifetime_s: lifetime } = manifest
  const caution = isPractice ? practiceMessages.origin : text.caution
  const agreeing = { actions, disabled: !isClickable || actions.busy }
  return (
    <>
      <ProjectHeading
        face={face}
        say={messages.tray.asks(name === undefined ? text.unnamed : messages.quoted(name))}
      />
      <CopyWarnings warnings={invitationWarnings.get(id)} />
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so the keyboard must reach it */}
      <section class="about" aria-label={text.about} tabIndex={0}>
        <p>{purpose.map(messages.quoted).join(' ')}</p>
        {face.about && <p class="quiet">{face.about}</p>}
        {face.website && <p class="quiet">{face.website}</p>}
      </section>
      <p class="origin" role="status">
        <Icon name={review.domainConfirmed || isPractice ? 'confirmed' : 'caution'} />
        {review.domainConfirmed && domain !== undefined ? text.confirmed(domain) : caution}{' '}
        {!review.domainConfirmed && domain !== undefined && (
          <ActionButton
            class="link"
            text={text.checkDomain(domain)}
            actions={actions}
            act={(agent) => checkDomain(agent, domain)}
          />
        )}
      </p>
      <EarlierConsent review={review} isUntouched isCompact />
      <EssentialTerms
        isPractice={isPractice}
        manifest={manifest}
        review={review}
        isContained={tier === 'contained'}
      />
      <TranslationNote />
      {login.row}
      <ErrorAlert error={actions.error} />
      <div class="impartial pair pinned">
        {battery.row}
        <ActionButton class="button" text={text.decline} actions={actions} act={decline} />
        <ActionButton class="button" text={text.agree} {...agreeing} act={(agent) => agree(agent, false)} />
        <footer>
          <WindowLink text={text.allTerms} screen={`consent/${id}`} />
          {lifetime * 1000 > TRIAL_CHOICES.lifetimeMs && (
            <ActionButton class="link" text={text.try} {...agreeing} act={(agent) => agree(agent, true)} />
          )}
          {!isPractice && (
            <Button class="link" text={messages.review.notNow} onClick={() => window.close()} />
          )}
        </footer>
      </div>
    </>
  )
}
