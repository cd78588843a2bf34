import type { AuditVerificationView } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { getControlClient, useAgentQuery } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, LoadingPlaceholder, ScreenHeadline, Section, saveFile } from '../components/basics.tsx'
import { moment } from '../i18n/format.ts'
import { messages } from '../i18n/index.ts'

const PAGE = 50

/** Returns the translated name of an audit action. Rare actions have none, and are shown as they appear in the log. */
function nameOf(action: string): string | undefined {
  return action.startsWith('consent.')
    ? messages.consents.acts[action.slice('consent.'.length)]
    : messages.audit.actions[action]
}

export function AuditScreen(): JSX.Element {
  const [before, setBefore] = useState<number>()
  const [checked, setChecked] = useState<AuditVerificationView>()
  const status = useAgentQuery((agent) => agent.status())
  const page = useAgentQuery(
    (agent) => agent.auditLog({ limit: PAGE, ...(before === undefined ? {} : { before }) }),
    String(before),
  )
  const act = useActionRunner()
  const text = messages.audit
  if (status.value === undefined) return <LoadingPlaceholder error={status.error} />
  const { audit } = status.value
  const save = async (index: number): Promise<void> => {
    saveFile(
      `askee-proof-${index}.json`,
      JSON.stringify(await getControlClient().proveAudit(index), null, 2),
      'application/json',
    )
  }
  return (
    <>
      <ScreenHeadline say={text.say[audit.state]} because={text.because(audit.entries)} />
      <div class="acts">
        <ActionButton
          class="button"
          actions={act}
          act={() => getControlClient().verifyAudit().then(setChecked)}
        >
          {text.verify}
        </ActionButton>
      </div>
      <p role="status">{checked === undefined ? '' : text.verdict[checked.verdict]}</p>
      {[...audit.alarms, ...(checked?.findings ?? [])].map((finding) => (
        <p key={finding.text} class="error">
          <code>{finding.text}</code>
        </p>
      ))}
      <ErrorAlert error={act.error ?? page.error} />
      <Section title={text.newest}>
        <table>
          <thead>
            <tr>
              <th scope="col">{text.when}</th>
              <th scope="col">{text.what}</th>
              <th scope="col">{text.outcome}</th>
              <th scope="col" class="number">
                {text.proof}
              </th>
            </tr>
          </thead>
          <tbody>
            {[...(page.value?.entries ?? [])].reverse().map(({ index, at, action, outcome }) => (
              <tr key={index}>
                <td>{moment(at)}</td>
                <th scope="row">{nameOf(action) ?? <code>{action}</code>}</th>
                <td>{text.outcomes[outcome]}</td>
                <td class="number">
                  <ActionButton
                    class="link small"
                    label={`${messages.consents.proof}: ${messages.consents.entry(index)}`}
                    actions={act}
                    act={() => save(index)}
                  >
                    {messages.consents.proof}
                  </ActionButton>
                </td>
              </tr>
            ))}
          </tbody>
        </table>
        {page.value != null && page.value.before !== null && (
          <div class="acts">
            <button type="button" class="plain" onClick={() => setBefore(page.value?.before ?? undefined)}>
              {text.older}
            </button>
          </div>
        )}
      </Section>
    </>
  )
}
