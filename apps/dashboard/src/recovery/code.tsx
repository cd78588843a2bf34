import type { ControlClient } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Section, saveFile } from '../components/basics.tsx'
import { Button } from '../components/controls.tsx'
import { QrCode } from '../components/qr-code.tsx'
import { messages, moment } from '../i18n/index.ts'
import { RecoveryCodeForm } from './form.tsx'
import { CodeWarnings, createNameOf, describeHolders } from './holders.tsx'

/** Shows the recovery code to print or save. @param props.isReminder hides the section once an earlier visit has made a code */
export function RecoveryCodeSection({ isReminder = false }: { isReminder?: boolean }): JSX.Element | null {
  const { value: fragment, reload } = useAgentQuery((agent) => agent.lastingFragment())
  const [code, setCode] = useState<string>()
  const actions = useActionRunner()
  const text = messages.recoveryCode
  if (fragment === undefined || (isReminder && fragment.enabled && code === undefined && !actions.busy))
    return null
  const { enabled, at, holders } = fragment
  const show = (route: 'recoveryCode' | 'replaceRecoveryCode') => async (agent: ControlClient) => {
    setCode((await agent[route]()).code)
    reload()
  }
  return (
    <div class="recovery">
      <Section title={text.title}>
        <p>{text.purpose}</p>
        {enabled && (
          <p class="quiet" role="status">
            {at === null ? text.notStored : text.stored({ holders: holders.length, when: moment(at) })}
            <br />
            {describeHolders(fragment, createNameOf(fragment))}
          </p>
        )}
        <CodeWarnings fragment={fragment} />
        {code === undefined ? (
          <div class="acts">
            <ActionButton text={text.show} actions={actions} act={show('recoveryCode')} />
          </div>
        ) : (
          <CodeSheet code={code} />
        )}
        <ErrorAlert error={actions.error} />
        {!isReminder && (
          <details>
            <summary>{text.checkTitle}</summary>
            <RecoveryCodeForm />
          </details>
        )}
        {!isReminder && enabled && (
          <details>
            <summary>{text.stolenTitle}</summary>
            <p>{text.stolen}</p>
            <div class="acts">
              <ActionButton text={text.replace} actions={actions} act={show('replaceRecoveryCode')} />
            </div>
          </details>
        )}
      </Section>
    </div>
  )
}

function CodeSheet({ code }: { code: string }): JSX.Element {
  const text = messages.recoveryCode
  const save = (): void =>
    saveFile(
      'askee-recovery-code.txt',
      [text.title, code, text.instructions, ''].join('\r\n\r\n'),
      'text/plain',
    )
  return (
    <>
      <div class="recovery-sheet">
        <QrCode text={code} label={text.title} />
        <code>{code}</code>
        <p>{text.instructions}</p>
      </div>
      <div class="acts">
        <Button text={text.print} onClick={printSheet} />
        <Button text={text.save} onClick={save} />
      </div>
    </>
  )
}

/** Prints a copy of the sheet. At the start of the body, it hides the rest of the page from the printer. */
function printSheet(): void {
  document.querySelector('body > .recovery-sheet')?.remove()
  const copy = document.querySelector('.recovery-sheet')?.cloneNode(true) as Element
  document.body.prepend(copy)
  addEventListener('afterprint', () => copy.remove(), { once: true })
  print()
}
