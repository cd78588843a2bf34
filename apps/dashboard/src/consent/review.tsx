import {
  type ConsentPreviewView,
  type ControlClient,
  TRIAL_CHOICES,
  type VolunteerChoices,
} from '@askee/client'
import { AskeeError, errorText } from '@askee/core'
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { getControlClient, useAgentQuery, useStatus } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert } from '../components/basics.tsx'
import { Button } from '../components/controls.tsx'
import { EarlierConsent } from '../components/differences.tsx'
import { StayAwakeRow } from '../components/stay-awake.tsx'
import { TranslationNote } from '../components/translation-note.tsx'
import { messages } from '../i18n/index.ts'
import { CopyWarnings, invitationWarnings } from '../invitation/copy-warnings.tsx'
import type { Manifest } from '../invitation/manifest.ts'
import { useBatteryQuestion } from '../prompt/battery.tsx'
import { useLoginQuestion } from '../prompt/login.tsx'
import { reviewAgain } from '../prompt/review-again.ts'
import { EssentialTerms } from '../prompt/terms.tsx'
import { navigateTo } from '../routes.ts'
import { ConsentChoices } from './choices.tsx'
import { Introduction, Origin } from './introduction.tsx'

/** Delay before the Agree button is enabled. Without it, a link could swap in another invitation just as the user clicks. */
const CLICK_GUARD_MS = 1000
const DECLINED = 'declined in the window'

/**
 * Shows who asks and the essential terms. The buttons and the battery switch are pinned to the window's lower edge.
 * Agreeing grants a consent with the limits on screen.
 */
export function InvitationConsentForm(props: {
  id: string
  manifest: Manifest
  isPractice: boolean
}): JSX.Element {
  const { id, manifest, isPractice } = props
  const text = messages.review
  const [choices, setChoices] = useState<VolunteerChoices>({})
  const { review, earlier, error, latest } = useReview(id, choices)
  const tier = useStatus().value?.executor.tier
  const act = useActionRunner()
  const isClickable = useClickGuard()
  const login = useLoginQuestion(isPractice)
  const battery = useBatteryQuestion()
  const rules = useAgentQuery((agent) => agent.rules()).value?.rules
  const [stayAwake, setStayAwake] = useState<boolean>()
  const choose = (next: VolunteerChoices): void => setChoices({ ...choices, ...next })
  const leave = (): void => navigateTo(isPractice ? 'practice' : 'now')
  const agree = async (agent: ControlClient, isTrial: boolean): Promise<void> => {
    try {
      const shown = await latest()
      const { textDigest } = isTrial ? await reviewAgain(agent, shown, choices, true) : shown
      await battery.apply()
      await (isTrial ? agent.startTrial(id, textDigest) : agent.agree(id, textDigest))
    } catch (error) {
      // The invitation may have expired while the user was reading it.
      throw Date.now() < manifest.exp * 1000 ? error : new AskeeError('invitation/expired', errorText(error))
    }
    if (stayAwake !== undefined) await agent.setRules({ stayAwake })
    await login.apply()
    leave()
  }
  const decline = async (agent: ControlClient): Promise<void> => {
    await agent.refuseConsent(id, DECLINED)
    leave()
  }
  const hasTerms = review !== undefined && tier !== undefined
  const agreeing = { actions: act, disabled: !isClickable || !hasTerms || act.busy }
  return (
    <>
      <Introduction id={id} manifest={manifest} />
      <CopyWarnings warnings={invitationWarnings.get(id)} />
      <Origin
        id={id}
        isPractice={isPractice}
        manifest={manifest}
        isConfirmed={review?.domainConfirmed === true}
        onAsked={() => choose({})}
      />
      {review && <EarlierConsent review={review} isUntouched={Object.keys(choices).length === 0} />}
      <section id="terms" aria-labelledby="terms-title" aria-live="polite">
        <h2 id="terms-title">{text.nothing}</h2>
        {hasTerms ? (
          <EssentialTerms
            manifest={manifest}
            review={review}
            isPractice={isPractice}
            isContained={tier === 'contained'}
          />
        ) : (
          <p>{messages.loading}</p>
        )}
        <TranslationNote />
      </section>
      <ul class="rows habits">
        {login.row !== null && <li>{login.row}</li>}
        <StayAwakeRow checked={stayAwake ?? rules?.stayAwake ?? false} onChange={setStayAwake} />
      </ul>
      <details open={Object.keys(earlier ?? {}).length > 0}>
        <summary>{text.less}</summary>
        {earlier && <ConsentChoices manifest={manifest} earlier={earlier} picked={choices} choose={choose} />}
      </details>
      <details>
        <summary>{text.terms}</summary>
        <pre class="terms" lang="en">
          {review?.text}
        </pre>
        <p>
          {text.signed} <code>{manifest.iss}</code>
        </p>
        <p>
          {text.termsNote} <code>{review?.textDigest}</code>
        </p>
      </details>
      <div class="impartial answer">
        <ErrorAlert error={act.error ?? error} />
        {battery.row}
        <ActionButton text={text.decline} class="button" disabled={act.busy} actions={act} act={decline} />
        {choices.kinds?.length === 0 ? (
          <p role="status">{text.nothingLeft}</p>
        ) : (
          <>
            <ActionButton
              class="button"
              text={text.agree}
              {...agreeing}
              act={(agent) => agree(agent, false)}
            />
            {manifest.lifetime_s * 1000 > TRIAL_CHOICES.lifetimeMs && (
              <ActionButton text={text.try} {...agreeing} act={(agent) => agree(agent, true)} />
            )}
          </>
        )}
        {!isPractice && <Button text={text.notNow} onClick={leave} />}
      </div>
    </>
  )
}

/** Whether the invitation has been on screen long enough for a click to be deliberate. */
function useClickGuard(): boolean {
  const [isClickable, setClickable] = useState(false)
  useEffect(() => {
    const timer = setTimeout(() => setClickable(true), CLICK_GUARD_MS)
    return () => clearTimeout(timer)
  }, [])
  return isClickable
}

/**
 * Fetches the consent text for the limits that the user has chosen. `latest()` waits for the text that matches the
 * user's most recent choices. `earlier` has the terms that were lowered before the user changed any.
 */
function useReview(
  id: string,
  choices: VolunteerChoices,
): {
  review?: ConsentPreviewView
  earlier: VolunteerChoices | undefined
  error?: unknown
  latest(): Promise<ConsentPreviewView>
} {
  const [answer, setAnswer] = useState<{ review?: ConsentPreviewView; error?: unknown }>({})
  const [earlier, setEarlier] = useState<VolunteerChoices>()
  const newest = useRef<Promise<ConsentPreviewView> | undefined>(undefined)
  // A layout effect runs before the next click. A normal effect could let the user agree to the previous choices.
  useLayoutEffect(() => {
    if (choices.kinds?.length === 0) return
    // Send reviews in order, because only the last one can be granted.
    const before = newest.current?.catch(() => undefined) ?? Promise.resolve()
    const asked = before.then(() => getControlClient().review(id, choices))
    newest.current = asked
    const isNewest = (): boolean => newest.current === asked
    asked.then(
      (review) => {
        setEarlier((first) => first ?? review.lowered ?? {})
        if (isNewest()) setAnswer({ review })
      },
      (error: unknown) => isNewest() && setAnswer({ error }),
    )
  }, [id, choices])
  return { ...answer, earlier, latest: () => newest.current ?? getControlClient().review(id, choices) }
}
