import type { ControlClient } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Section } from '../components/basics.tsx'
import { messages, moment } from '../i18n/index.ts'
import { RecoveryCodeForm } from './form.tsx'
import { CodeWarnings, createNameOf, describeHolders } from './holders.tsx'
import { CodeSheet } from './sheet.tsx'

/** Shows the recovery code to print or save. @param props.isReminder folds it, and hides it once an earlier visit has made a code */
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
  const content = (
    <>
      {code === undefined && <p>{text.purpose}</p>}
      {enabled && (code !== undefined || at === null) && (
        <p class="quiet" role="status">
          {at === null ? text.notStored : text.stored({ holders: holders.length, when: moment(at) })}
          <br />
          {describeHolders(fragment, createNameOf(fragment))}
        </p>
      )}
      {/* The sheet itself names the machine that the code depends on. */}
      <CodeWarnings fragment={code === undefined ? fragment : { ...fragment, dependsOn: null }} />
      {code === undefined ? (
        <div class="acts">
          <ActionButton text={text.show} actions={actions} act={show('recoveryCode')} />
        </div>
      ) : (
        <CodeSheet code={code} fragment={fragment} />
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
    </>
  )
  return isReminder ? (
    <details class="recovery">
      <summary>{enabled ? text.title : text.missing}</summary>
      <div>{content}</div>
    </details>
  ) : (
    <div class="recovery">
      <Section title={text.title}>{content}</Section>
    </div>
  )
}
