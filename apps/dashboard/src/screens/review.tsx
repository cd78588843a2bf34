import type { ConsentPreviewView, VolunteerChoices } from '@askee/client'
import { AskeeError, errorText } from '@askee/core'
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { getControlClient, useAgentQuery } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, ScreenHeadline, Section } from '../components/basics.tsx'
import { TermDifferencesTable } from '../components/differences.tsx'
import { Dropdown } from '../components/dropdown.tsx'
import { messages } from '../i18n/index.ts'
import { listLimitChoices } from '../invitation/choices.ts'
import type { Manifest } from '../invitation/manifest.ts'
import { navigateTo } from '../routes.ts'

const TRY_MS = 10 * 60_000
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
  const choose = (next: VolunteerChoices): void => setChoices({ ...choices, ...next })
  const agree = async (more: VolunteerChoices = {}): Promise<void> => {
    const shown =
      more.lifetimeMs === undefined
        ? await latest()
        : await getControlClient().review(id, { ...choices, ...more })
    await getControlClient().agree(id, shown.textDigest)
    navigateTo('now')
  }
  /** Rethrows `error`. If the invitation expired while the user was reading it, throws `invitation/expired` instead. */
  const explained = (error: unknown): never => {
    throw Date.now() < manifest.exp * 1000 ? error : new AskeeError('invitation/expired', errorText(error))
  }
  const decline = async (): Promise<void> => {
    await getControlClient().refuseConsent(id, DECLINED)
    navigateTo('consents')
  }
  const name = manifest.name === undefined ? undefined : messages.quoted(manifest.name)
  const isEmpty = choices.kinds?.length === 0
  return (
    <>
      <div class="three">
        <ScreenHeadline say={name === undefined ? text.asksUnnamed : text.asks(name)} />
        <p class="say">
          {text.purpose} {manifest.purpose.map(messages.quoted).join(' ')}
        </p>
        <p class="say">{text.nothing}</p>
      </div>
      {manifest.domain !== undefined && (
        <Domain
          domain={manifest.domain}
          node={manifest.aud}
          isConfirmed={review?.domainConfirmed === true}
          again={() => choose({})}
        />
      )}
      {review?.differences != null && review.differences.length > 0 && (
        <TermDifferencesTable of={review.differences} />
      )}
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
        <Who manifest={manifest} isConfirmed={review?.domainConfirmed === true} />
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
        <ActionButton class="button" disabled={act.busy} actions={act} act={decline}>
          {text.decline}
        </ActionButton>
        {isEmpty ? (
          <p role="status">{text.nothingLeft}</p>
        ) : (
          <>
            <ActionButton
              class="button"
              disabled={!isClickable || act.busy}
              actions={act}
              act={() => agree().catch(explained)}
            >
              {text.agree}
            </ActionButton>
            <ActionButton
              class="plain"
              disabled={!isClickable || act.busy}
              actions={act}
              act={() => agree({ lifetimeMs: TRY_MS, maxRenewals: 0 }).catch(explained)}
            >
              {text.try}
            </ActionButton>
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

/** A list of checkboxes, all checked at first. */
function Checkboxes<T extends string>(props: {
  all: readonly T[]
  names: Readonly<Record<T, string>>
  chosen: readonly T[] | undefined
  onChange: (chosen: T[]) => void
}): JSX.Element {
  const chosen = props.chosen ?? props.all
  return (
    <ul class="rows">
      {props.all.map((item) => (
        <li key={item}>
          <label>
            <input
              type="checkbox"
              checked={chosen.includes(item)}
              onChange={(event) =>
                props.onChange(
                  props.all.filter((one) =>
                    one === item ? event.currentTarget.checked : chosen.includes(one),
                  ),
                )
              }
            />
            {props.names[item]}
          </label>
        </li>
      ))}
    </ul>
  )
}

function Disclosures({ manifest, choices, choose }: Chosen): JSX.Element {
  const status = useAgentQuery((agent) => agent.status())
  const tier = status.value?.executor.tier
  return (
    <>
      <ul class="rows">
        {tier !== undefined && (
          <li>{tier === 'contained' ? messages.review.files.contained : messages.review.files.process}</li>
        )}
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

/**
 * A button that verifies the requester's domain. The user must ask for this, because the lookup reveals the user's IP
 * address.
 */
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
      <ActionButton class="link" actions={act} act={ask}>
        {text.askDomain(domain)}
      </ActionButton>
      <ErrorAlert error={act.error} />
    </div>
  )
}

function Who({ manifest, isConfirmed }: { manifest: Manifest; isConfirmed: boolean }): JSX.Element {
  const text = messages.review
  return (
    <details>
      <summary>{text.who}</summary>
      {!isConfirmed && <p>{text.unverified}</p>}
      <p>{text.signed}</p>
      <p>
        {text.key} <code>{manifest.iss}</code>
      </p>
    </details>
  )
}
