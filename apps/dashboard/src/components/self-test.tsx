import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { messages } from '../i18n/index.ts'
import { desktop, type SelfTestReport } from '../prompt/desktop.ts'
import { ActionButton, useActionRunner } from './actions.tsx'
import { ErrorAlert, ListRow, Section } from './basics.tsx'

/** Runs the desktop app's self-test, and lists its checks. A browser shows nothing. */
export function SelfTest(): JSX.Element | null {
  const text = messages.selfTest
  const actions = useActionRunner()
  const [report, setReport] = useState<SelfTestReport>()
  if (desktop?.selfTest === undefined) return null
  const run = async (): Promise<void> => {
    setReport(undefined)
    setReport(await desktop?.selfTest?.())
  }
  return (
    <Section title={text.title}>
      <p class="quiet">{text.about}</p>
      <div class="acts">
        <ActionButton class="button" text={text.run} actions={actions} act={run} />
      </div>
      <ErrorAlert error={actions.error} />
      <p class={report && 'part'} role="status">
        {report && text.saved(report.file)}
      </p>
      {report !== undefined && (
        <ul class="rows wide part">
          {report.checks.map(({ name, status, detail }) => (
            <ListRow
              key={name}
              name={<span lang="en">{name}</span>}
              note={<span lang="en">{detail}</span>}
              value={status === 'passed' ? text.passed : <b>{text[status]}</b>}
            />
          ))}
        </ul>
      )}
    </Section>
  )
}
