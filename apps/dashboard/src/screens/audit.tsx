import type { AuditEntryView, AuditVerificationView } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useAgentQuery, useStatus } from '../agent/connection.ts'
import { ActionButton, ProofButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Headline, Loading, RawError, Section } from '../components/basics.tsx'
import { Button } from '../components/controls.tsx'
import { describeConsentEvent } from '../consent/details.tsx'
import { messages, moment, requesterName } from '../i18n/index.ts'

const PAGE = 50

/** Returns the translated name of an audit action. Rare actions have none, and are shown as they appear in the log. */
function nameOf(action: string, content: AuditEntryView['content']): string | undefined {
  return action.startsWith('consent.')
    ? describeConsentEvent(action.slice('consent.'.length), content)
    : messages.audit.actions[action]
}

export function AuditScreen(): JSX.Element {
  const [before, setBefore] = useState<number>()
  const [checked, setChecked] = useState<AuditVerificationView>()
  const status = useStatus()
  const page = useAgentQuery(
    (agent) => agent.auditLog({ limit: PAGE, ...(before === undefined ? {} : { before }) }),
    String(before),
  )
  const consents = useAgentQuery((agent) => agent.consents('all')).value
  const projects = new Map<string | null, string>(consents?.map(({ id, name }) => [id, requesterName(name)]))
  const act = useActionRunner()
  const text = messages.audit
  if (status.value === undefined) return <Loading error={status.error} />
  const { audit } = status.value
  const older = page.value?.before ?? null
  return (
    <>
      <Headline say={text.say[audit.state]} because={text.because(audit.entries)} />
      <div class="acts">
        <ActionButton
          text={text.verify}
          class="button"
          actions={act}
          act={(agent) => agent.verifyAudit().then(setChecked)}
        />
      </div>
      <p role="status">{checked === undefined ? '' : text.verdict[checked.verdict]}</p>
      {[...audit.alarms, ...(checked?.findings ?? [])].map((finding) => (
        <RawError key={finding.text} text={finding.text} />
      ))}
      <ErrorAlert error={act.error ?? page.error} />
      <Section title={text.newest}>
        <table class="log">
          <thead>
            <tr>
              <th scope="col">{text.when}</th>
              <th scope="col">{text.what}</th>
              <th scope="col">{text.project}</th>
              <th scope="col" class="number">
                {text.proof}
              </th>
            </tr>
          </thead>
          <tbody>
            {[...(page.value?.entries ?? [])]
              .reverse()
              .map(({ index, at, action, outcome, subject, content }) => (
                <tr key={index}>
                  <td>{moment(at)}</td>
                  <th scope="row">
                    {nameOf(action, content) ?? <code>{action}</code>}
                    {outcome !== 'done' && <b> ({text.outcomes[outcome]})</b>}
                  </th>
                  <td>{projects.get(subject)}</td>
                  <td class="number">
                    <ProofButton index={index} actions={act} />
                  </td>
                </tr>
              ))}
          </tbody>
        </table>
        {older !== null && (
          <div class="acts">
            <Button text={text.older} onClick={() => setBefore(older)} />
          </div>
        )}
      </Section>
    </>
  )
}
