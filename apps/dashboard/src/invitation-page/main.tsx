/** The script of an invitation's web page. It contacts no agent unless the visitor agrees to help. */
import '../polyfills.ts'
import { errorCode } from '@askee/core'
import { type JSX, render } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { TranslationNote } from '../components/translation-note.tsx'
import { language, loadTranslation, messages } from '../i18n/index.ts'
import { pageMessages, tabMessages } from './messages.ts'
import { InstallationInstructions } from './next-steps.tsx'
import { AboutProject, ProjectHeader } from './project.tsx'
import { TabLeftovers, TabOffer, TabReview } from './tab/review.tsx'
import { TabSession, type TabState } from './tab/session.ts'
import { TabStatusView } from './tab/status.tsx'
import { hasStorage, storageName } from './tab/storage.ts'
import { AllLimits, ShortTerms } from './terms.tsx'
import { findProject, type PageData, type VerifiedInvitation, verifyInvitation } from './verify.ts'

interface Page {
  readonly data: PageData
  /** Undefined if the page's invitation cannot be accepted. */
  readonly invitation: VerifiedInvitation | undefined
}

/** A page on which a tab can start to help, or continue under an earlier consent. */
function PageWithTab({ data, invitation, storage }: Page & { storage: string }): JSX.Element {
  const [state, onChange] = useState<TabState>({ step: hasStorage(storage) ? 'starting' : 'offer' })
  const [session] = useState(
    () => new TabSession({ peers: data.tabPeers, storage, secret: invitation?.secret, onChange }),
  )
  useLayoutEffect(() => void session.resume(), [session])
  useLayoutEffect(() => void scrollTo(0, 0), [state.step])
  if (invitation === undefined) return <TabStatusView session={session} state={state} />
  if (state.step === 'review') return <TabReview session={session} invitation={invitation} {...state} />
  const app = (
    <>
      <section class="part">
        <h2>{tabMessages.app}</h2>
        <p>{tabMessages.appNote}</p>
      </section>
      <InstallationInstructions link={invitation.link} installers={data.installers} isSecondary />
    </>
  )
  if (state.step === 'offer' || state.step === 'loading') {
    return (
      <div>
        <ProjectHeader invitation={invitation} />
        <TabOffer session={session} invitation={invitation} isLoading={state.step === 'loading'} />
        <AboutProject invitation={invitation} />
        {app}
        <div class="part">
          <AllLimits manifest={invitation.manifest} />
        </div>
      </div>
    )
  }
  return (
    <>
      <TabStatusView session={session} state={state} invitation={invitation} />
      <AboutProject invitation={invitation} />
      {app}
    </>
  )
}

function PageWithoutTab({ data, invitation }: Page & { invitation: VerifiedInvitation }): JSX.Element {
  return (
    <>
      <ProjectHeader invitation={invitation} />
      <InstallationInstructions link={invitation.link} installers={data.installers} />
      <TabLeftovers />
      <AboutProject invitation={invitation} />
      <section class="part">
        <h2>{pageMessages.terms.title}</h2>
        <ShortTerms manifest={invitation.manifest} where="app" />
        <AllLimits manifest={invitation.manifest} />
      </section>
    </>
  )
}

/** Explains why an invitation failed verification, without showing its text, link or installers. */
function Refusal({ code = '' }: { code: string | undefined }): JSX.Element {
  const faults: Record<string, readonly string[]> = {
    ...messages.join.faults,
    'invitation/replaced': pageMessages.replaced,
    'invitation/private': pageMessages.secretMissing,
  }
  const [what, next] = faults[code] ?? faults['invitation/damaged'] ?? []
  return (
    <>
      <div class="say" role="alert">
        <h1>{what}</h1> <p>{next}</p>
      </div>
      <TabLeftovers />
    </>
  )
}

/** A published page must not dial the visitor's own machine, and a preview from a disk cannot start workers. */
function isDialable(address: string): boolean {
  const isLocalPage = ['127.0.0.1', 'localhost'].includes(location.hostname)
  return isLocalPage || (location.protocol === 'https:' && !address.startsWith('/ip4/127.'))
}

function content(): JSX.Element {
  let data: PageData | undefined
  let storage: string | undefined
  try {
    data = JSON.parse(document.getElementById('invitation')?.textContent ?? '') as PageData
    const project = findProject(data)
    if (project !== undefined && data.tabPeers.some(isDialable)) storage = storageName(project)
    const page = { data, invitation: verifyInvitation(data, location, Date.now()) }
    return storage === undefined ? <PageWithoutTab {...page} /> : <PageWithTab {...page} storage={storage} />
  } catch (error) {
    // A consent outlives the invitation that led to it.
    if (data !== undefined && storage !== undefined && hasStorage(storage))
      return <PageWithTab data={data} invitation={undefined} storage={storage} />
    return <Refusal code={errorCode(error)} />
  }
}

void loadTranslation().then(() => {
  const main = document.querySelector('main') as HTMLElement
  document.documentElement.lang = language
  document.title = pageMessages.title
  main.textContent = ''
  render(
    <>
      {content()}
      <div class="part">
        <TranslationNote />
      </div>
    </>,
    main,
  )
})
addEventListener('hashchange', () => location.reload())
