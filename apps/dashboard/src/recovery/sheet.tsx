import { formatRecoverySheet, type LastingFragmentView, type RecoverySheet } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery, useStatus } from '../agent/connection.ts'
import { saveFile } from '../components/basics.tsx'
import { Button } from '../components/controls.tsx'
import { QrCode } from '../components/qr-code.tsx'
import { computerName, language, messages, shortId } from '../i18n/index.ts'

/** The recovery code as a document, with buttons that print and save it. */
export function CodeSheet({ code, fragment }: { code: string; fragment: LastingFragmentView }): JSX.Element {
  const node = useStatus().value?.node ?? ''
  const name = useAgentQuery((agent) => agent.pairing()).value?.name
  const sheet = composeSheet(code, fragment, name ? `${name} (${shortId(node)})` : computerName(node))
  const sections = [sheet.projects, ...sheet.sections].filter(({ items }) => items.length > 0)
  const text = messages.recoveryCode
  const save = (): void =>
    saveFile('askee-recovery-sheet.txt', formatRecoverySheet(sheet).replace(/\n/g, '\r\n'), 'text/plain')
  return (
    <>
      <div class="acts">
        <Button class="button" text={text.print} onClick={printSheet} />
        <Button text={text.save} onClick={save} />
      </div>
      <article class="recovery-sheet">
        <header>
          <h3>{sheet.title}</h3>
          <p>{sheet.subtitle}</p>
        </header>
        <QrCode text={code} label={text.title} />
        {sections.map(({ heading, items }) => (
          <section key={heading}>
            <h4>{heading}</h4>
            <ul>
              {items.map((item) => (
                <li key={item}>{item}</li>
              ))}
            </ul>
          </section>
        ))}
        <code>{code}</code>
      </article>
    </>
  )
}

function composeSheet(code: string, fragment: LastingFragmentView, computer: string): RecoverySheet {
  const { names, dependsOn } = fragment
  const text = messages.recoverySheet
  const restore = text.restore(messages.quoted(messages.recoveryCode.restoreTitle))
  const sections = [
    { heading: text.lost, items: [text.install, restore, text.agree] },
    {
      heading: text.secret,
      items: [text.store, text.later, text.expiry, ...(dependsOn ? [text.dependsOn(dependsOn.host)] : [])],
    },
  ]
  return {
    title: text.title,
    subtitle: text.made({ computer, day: new Date().toLocaleDateString(language, { dateStyle: 'long' }) }),
    projects: { heading: text.projects, items: Object.values(names).map((name) => messages.quoted(name)) },
    sections,
    code,
  }
}

/** Prints a copy of the sheet. At the start of the body, it hides the rest of the page from the printer. */
function printSheet(): void {
  document.querySelector('body > .recovery-sheet')?.remove()
  const copy = document.querySelector('.recovery-sheet')?.cloneNode(true) as Element
  document.body.prepend(copy)
  addEventListener('afterprint', () => copy.remove(), { once: true })
  print()
}
