/** The script of the static page that `askee invite create --page` writes. It contacts no agent unless the visitor agrees to help. */
import '../polyfills.ts'
import { errorCode } from '@askee/core'
import { type ComponentChildren, type JSX, render } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { ListSection } from '../components/basics.tsx'
import { day, language, messages, span } from '../i18n/index.ts'
import { formatLimit, visibleLimitNames } from '../invitation/choices.ts'
import { type Manifest, requestedLimits } from '../invitation/manifest.ts'
import { invitationPageMessages as pageText } from './messages.ts'
import { InstallationInstructions, type PageData } from './next-steps.tsx'
import { tabMessages } from './tab/messages.ts'
import { TabLeftovers, TabOffer, TabReview } from './tab/review.tsx'
import { TabSession, type TabState } from './tab/session.ts'
import { TabStatusView } from './tab/status.tsx'
import { storageName } from './tab/storage.ts'
import { extractSignedManifest, verifyInvitation } from './verify.ts'

/** The page of an invitation that a browser tab can accept. */
function PageWithTab({ manifest, data }: { manifest: Manifest; data: PageData }): JSX.Element {
  const [state, onChange] = useState<TabState>({ step: 'offer' })
  const [session] = useState(
    () =>
      new TabSession({
        manifest: extractSignedManifest(data.link),
        peers: data.tabPeers,
        storage: storageName(manifest.iss),
        onChange,
      }),
  )
  useLayoutEffect(() => void session.resume(), [session])
  useLayoutEffect(() => void scrollTo(0, 0), [state.step])
  if (state.step === 'review') {
    return (
      <>
        <Invitation manifest={manifest} about={tabMessages.readFirst} />
        <TabReview session={session} {...state} />
      </>
    )
  }
  if (state.step === 'offer' || state.step === 'loading') {
    return (
      <Invitation manifest={manifest} about={pageText.aboutWithTab}>
        <TabOffer session={session} isLoading={state.step === 'loading'} />
        <InstallationInstructions {...data} />
      </Invitation>
    )
  }
  return (
    <>
      <TabStatusView session={session} state={state} />
      <Paragraphs title={tabMessages.app} texts={[tabMessages.appNote]} />
      <InstallationInstructions {...data} />
    </>
  )
}

/** The terms. `children` are the ways to accept them. */
function Invitation(props: {
  manifest: Manifest
  about?: string
  children?: ComponentChildren
}): JSX.Element {
  const { manifest, about, children } = props
  const text = messages.review
  const limits = requestedLimits(manifest)
  const rows = [
    ...visibleLimitNames(limits).map((name) => ({
      ...messages.limits[name],
      value: formatLimit(name, limits[name]),
    })),
    { name: pageText.duration, note: pageText.durationNote, value: span(manifest.lifetime_s * 1000) },
  ]
  return (
    <>
      <div class="three say">
        <h1>{manifest.name === undefined ? text.asksUnnamed : text.asks(messages.quoted(manifest.name))}</h1>
        <p>
          {text.purpose} {manifest.purpose.map(messages.quoted).join(' ')}
        </p>
        <p>{text.nothing}</p>
      </div>
      <p class="quiet">
        {about} {pageText.validUntil(day(manifest.exp * 1000))}
      </p>
      {children}
      <ListSection title={text.atMost} note={children && text.less}>
        {rows.map(({ name, note, value }) => (
          <li key={name}>
            <span>
              {name} <span class="quiet small note">{note}</span>
            </span>
            <span class="number">{value}</span>
          </li>
        ))}
      </ListSection>
      <Paragraphs title={text.work} texts={manifest.tasks.kinds.map((kind) => messages.kinds[kind])} />
      <Paragraphs
        title={text.learn}
        texts={[...manifest.data.map((kind) => text.data[kind]), text.address]}
      />
      <section class="part">
        <h2>{text.who}</h2>
        <p>{pageText.signed}</p>
        <p>
          {text.key}: <code>{manifest.iss}</code>
        </p>
        <p>{text.unverified}</p>
        {manifest.domain !== undefined && <p>{text.domain(messages.quoted(manifest.domain))}</p>}
      </section>
    </>
  )
}

function Paragraphs({ title, texts }: { title: string; texts: readonly string[] }): JSX.Element {
  return (
    <section class="part">
      <h2>{title}</h2>
      {texts.map((text) => (
        <p key={text}>{text}</p>
      ))}
    </section>
  )
}

/** Explains why an invitation failed verification, without showing its text, link or installers. */
function Refusal({ code }: { code: string }): JSX.Element {
  const { faults } = messages.join
  const [what, next] = code === 'invitation/replaced' ? pageText.replaced : (faults[code] ?? [])
  return (
    <div class="say" role="alert">
      <h1>{what}</h1> <p>{next}</p>
    </div>
  )
}

/** A published page must not dial the visitor's own machine, and a preview from a disk cannot start workers. */
function isDialable(address: string): boolean {
  const isLocalPage = ['127.0.0.1', 'localhost'].includes(location.hostname)
  return isLocalPage || (location.protocol === 'https:' && !address.startsWith('/ip4/127.'))
}

function content(): JSX.Element {
  try {
    const data = JSON.parse(document.getElementById('invitation')?.textContent ?? '') as PageData
    const manifest = verifyInvitation(data.link, location.hash, Date.now())
    if (data.tabPeers.some(isDialable)) return <PageWithTab manifest={manifest} data={data} />
    return (
      <Invitation manifest={manifest} about={pageText.about}>
        <TabLeftovers />
        <InstallationInstructions {...data} />
      </Invitation>
    )
  } catch (error) {
    const code = errorCode(error)
    return (
      <>
        <Refusal code={code?.startsWith('invitation/') ? code : 'invitation/damaged'} />
        <TabLeftovers />
      </>
    )
  }
}

const main = document.querySelector('main') as HTMLElement
document.documentElement.lang = language
document.title = pageText.title
main.textContent = ''
render(content(), main)
// A reload also ends a running node, which must never work behind a refusal.
addEventListener('hashchange', () => location.reload())
