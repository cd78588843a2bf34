import type { ConsentPreviewView, VolunteerChoices } from '@askee/client'
import { AskeeError, errorText } from '@askee/core'
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { getControlClient, useAgentQuery, useStatus } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, Section } from '../components/basics.tsx'
import { Checkboxes, Dropdown } from '../components/controls.tsx'
import { TermDifferencesTable } from '../components/differences.tsx'
import { StayAwakeRow } from '../components/stay-awake.tsx'
import { messages } from '../i18n/index.ts'
import { listLimitChoices } from '../invitation/choices.ts'
import type { Manifest } from '../invitation/manifest.ts'
import { navigateTo } from '../routes.ts'

const TRIAL = { lifetimeMs: 10 * 60_000, maxRenewals: 0 }
/** Delay before the Agree button is enabled. Without it, a link could swap in another invitation just as the user clicks. */
const CLICK_GUARD_MS = 1000
const DECLINED = 'declined in the window'

/** Shows an invitation and lets the user lower each limit. Agreeing grants a consent with the limits on screen. */
export function InvitationConsentForm({ id, manifest }: { id: string; manifest: Manifest }): JSX.Element {
  const text = messages.review
  const [choices, setChoices] = useState<VolunteerChoices>({})
  const { review, error, latest } = useReview(id, choices)
  const act = useActionRunner()
  const isClickable = useClickGuard()
  const rules = useAgentQuery((agent) => agent.rules()).value?.rules
  const [stayAwake, setStayAwake] = useState<boolean>()
  const choose = (next: VolunteerChoices): void => setChoices({ ...choices, ...next })
  const agree = async (more?: VolunteerChoices): Promise<void> => {
    const agent = getControlClient()
    try {
      const shown = await (more === undefined ? latest() : agent.review(id, { ...choices, ...more }))
      await agent.agree(id, shown.textDigest)
    } catch (error) {
      // The invitation may have expired while the user was reading it.
      throw Date.now() < manifest.exp * 1000 ? error : new AskeeError('invitation/expired', errorText(error))
    }
    if (stayAwake !== undefined) await agent.setRules({ stayAwake })
    navigateTo('now')
  }
  const decline = async (): Promise<void> => {
    await getControlClient().refuseConsent(id, DECLINED)
    navigateTo('consents')
  }
  const name = manifest.name === undefined ? undefined : messages.quoted(manifest.name)
  const isEmpty = choices.kinds?.length === 0
  const isConfirmed = review?.domainConfirmed === true
  const cpus = review?.processors
  const agreeing = { actions: act, disabled: !isClickable || act.busy }
  return (
    <>
      <div class="three">
        <Headline say={name === undefined ? text.asksUnnamed : text.asks(name)} />
        <p class="say">
          {text.purpose} {manifest.purpose.map(messages.quoted).join(' ')}
        </p>
        <p class="say">{text.nothing}</p>
      </div>
      {manifest.domain !== undefined && (
        <Domain
          domain={manifest.domain}
          node={manifest.aud}
          isConfirmed={isConfirmed}
          again={() => choose({})}
        />
      )}
      {review?.differences != null && review.differences.length > 0 && (
        <TermDifferencesTable of={review.differences} />
      )}
      <Section title={text.here} note={text.hereNote}>
        <ul class="rows">
          <li id="processors" aria-live="polite">
            {cpus
              ? text.processors({ total: cpus.total, away: cpus.away, here: cpus.here })
              : messages.loading}
          </li>
          <StayAwakeRow checked={stayAwake ?? rules?.stayAwake ?? false} onChange={setStayAwake} />
        </ul>
      </Section>
      <Section title={text.atMost} note={text.less}>
        <Limits manifest={manifest} choices={choices} choose={choose} />
      </Section>
      <Section title={text.work}>
        <Checkboxes
          all={manifest.tasks.kinds}
          names={messages.kinds}
          chosen={choices.kinds}
          onChange={(kinds) => choose({ kinds })}
        />
      </Section>
      <Section title={text.learn}>
        <Disclosures manifest={manifest} choices={choices} choose={choose} />
      </Section>
      <div class="part">
        <details>
          <summary>{text.who}</summary>
          {!isConfirmed && <p>{text.unverified}</p>}
          <p>{text.signed}</p>
          <p>
            {text.key} <code>{manifest.iss}</code>
          </p>
        </details>
        <details>
          <summary>{text.terms}</summary>
          <pre class="terms">{review?.text ?? messages.loading}</pre>
          <p>
            {text.termsNote} <code>{review?.textDigest}</code>
          </p>
        </details>
        <details>
          <summary>{text.later}</summary>
          <p>{text.laterNote}</p>
        </details>
      </div>
      <div class="answer">
        <ErrorAlert error={act.error ?? error} />
        <ActionButton text={text.decline} class="button" disabled={act.busy} actions={act} act={decline} />
        {isEmpty ? (
          <p role="status">{text.nothingLeft}</p>
        ) : (
          <>
            <ActionButton class="button" text={text.agree} {...agreeing} act={() => agree()} />
            <ActionButton text={text.try} {...agreeing} act={() => agree(TRIAL)} />
          </>
        )}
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
 * user's most recent choices.
 */
function useReview(
  id: string,
  choices: VolunteerChoices,
): { review?: ConsentPreviewView; error?: unknown; latest(): Promise<ConsentPreviewView> } {
  const [answer, setAnswer] = useState<{ review?: ConsentPreviewView; error?: unknown }>({})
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
      (review) => isNewest() && setAnswer({ review }),
      (error: unknown) => isNewest() && setAnswer({ error }),
    )
  }, [id, choices])
  return { ...answer, latest: () => newest.current ?? getControlClient().review(id, choices) }
}

interface Chosen {
  readonly manifest: Manifest
  readonly choices: VolunteerChoices
  readonly choose: (next: VolunteerChoices) => void
}

function Limits({ manifest, choices, choose }: Chosen): JSX.Element {
  const [limits] = useState(() => listLimitChoices(manifest, Date.now()))
  return (
    <ul class="rows limits">
      {limits.map(({ field, name, note, options }) => {
        const [asked] = options
        const value = (choices[field] as number | undefined) ?? asked?.[0] ?? 0
        const isLess = asked !== undefined && value !== asked[0]
        return (
          <li key={field} class={options.length > 1 ? 'pick' : ''}>
            <label class="name" for={`limit-${field}`}>
              {name}
            </label>
            <span class="quiet">{isLess ? messages.review.asked(asked[1]) : note}</span>
            {options.length > 1 ? (
              <Dropdown
                id={`limit-${field}`}
                value={value}
                options={options}
                onChange={(next) => choose({ [field]: next })}
              />
            ) : (
              <output id={`limit-${field}`} class="number">
                {asked?.[1]}
              </output>
            )}
          </li>
        )
      })}
    </ul>
  )
}

function Disclosures({ manifest, choices, choose }: Chosen): JSX.Element {
  const status = useStatus()
  const tier = status.value?.executor.tier
  return (
    <>
      <ul class="rows">
        {tier !== undefined && <li>{messages.review.files[tier === 'contained' ? tier : 'process']}</li>}
        <li>{messages.review.address}</li>
        <li>{messages.review.conduct}</li>
        {/* No task can run without these two, so they cannot be declined. */}
        <li>{messages.review.data.task}</li>
        <li>{messages.review.data.machine}</li>
      </ul>
      {manifest.data.includes('personal') && (
        <Checkboxes
          all={['personal'] as const}
          names={messages.review.data}
          chosen={choices.data?.filter((category) => category === 'personal')}
          onChange={(personal) =>
            choose({ data: [...manifest.data.filter((category) => category !== 'personal'), ...personal] })
          }
        />
      )}
    </>
  )
}

/** A button that verifies the requester's domain. The lookup is not automatic, because it reveals the user's IP address. */
function Domain(props: {
  domain: string
  /** The node that the domain must confirm. */
  node: string
  isConfirmed: boolean
  /** Reloads the consent text, which says whether the domain has been verified. */
  again: () => void
}): JSX.Element {
  const { domain, node, isConfirmed, again } = props
  const text = messages.review
  const act = useActionRunner()
  const [answer, setAnswer] = useState<'yes' | 'no'>()
  const ask = async (): Promise<void> => {
    const { participants } = await getControlClient().discover(domain)
    setAnswer(participants.some((one) => one.confirmed && one.node === node) ? 'yes' : 'no')
    again()
  }
  if (isConfirmed || answer === 'yes') return <p role="status">{text.confirmed(domain)}</p>
  return (
    <div>
      <p role="status">{answer === 'no' ? text.denied(domain) : text.domain(domain)}</p>
      <ActionButton text={text.askDomain(domain)} class="link" actions={act} act={ask} />
      <ErrorAlert error={act.error} />
    </div>
  )
}
