/** The script of the static page that `askee invite create --page` writes. It never contacts an agent. */
import '../polyfills.ts'
import { errorCode } from '@askee/core'
import { type JSX, render } from 'preact'
import { ListSection } from '../components/basics.tsx'
import { day, language, messages, span } from '../i18n/index.ts'
import { formatLimit, visibleLimitNames } from '../invitation/choices.ts'
import { type Manifest, requestedLimits } from '../invitation/manifest.ts'
import { invitationPageMessages as pageText } from './messages.ts'
import { InstallationInstructions, type PageData } from './next-steps.tsx'
import { verifyInvitation } from './verify.ts'

function Invitation({ manifest, data }: { manifest: Manifest; data: PageData }): JSX.Element {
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
        {pageText.about} {pageText.validUntil(day(manifest.exp * 1000))}
      </p>
      <InstallationInstructions {...data} />
      <ListSection title={text.atMost} note={text.less}>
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

function content(): JSX.Element {
  try {
    const data = JSON.parse(document.getElementById('invitation')?.textContent ?? '') as PageData
    return <Invitation manifest={verifyInvitation(data.link, location.hash, Date.now())} data={data} />
  } catch (error) {
    const code = errorCode(error)
    return <Refusal code={code?.startsWith('invitation/') ? code : 'invitation/damaged'} />
  }
}

const main = document.querySelector('main') as HTMLElement
document.documentElement.lang = language
document.title = pageText.title
main.textContent = ''
render(content(), main)
addEventListener('hashchange', () => render(content(), main))
