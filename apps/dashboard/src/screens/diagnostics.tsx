import type { StatusView } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { Headline, Loading, Row, Section, ShellCommand } from '../components/basics.tsx'
import { messages } from '../i18n/index.ts'

/** Shows how tasks are sandboxed on this machine. */
export function DiagnosticsScreen(): JSX.Element {
  const { value, error } = useAgentQuery((agent) => agent.status())
  if (value === undefined) return <Loading error={error} />
  const { executor, deviceKey, version } = value
  const text = messages.diagnostics
  const missing = executor.report.filter(({ state }) => state === 'missing')
  const enforced = executor.report.filter(({ state }) => state === 'enforced')
  return (
    <>
      <Headline say={text.say} because={executor.tier === 'contained' ? text.contained : text.process} />
      {executor.reason !== undefined && (
        <p class="error">
          <code>{executor.reason}</code>
        </p>
      )}
      {missing.length > 0 && (
        <Section title={text.missing}>
          <Layers of={missing} />
          <p class="quiet">{text.missingNote}</p>
          <ShellCommand>askee doctor</ShellCommand>
        </Section>
      )}
      <div class="part">
        <details>
          <summary>{text.enforced(enforced.length)}</summary>
          <Layers of={enforced} />
        </details>
      </div>
      <Section title={messages.nav.machine}>
        <ul class="rows">
          <Row name={text.engine}>
            {executor.engine} {executor.engineVersion}
          </Row>
          <Row name={text.keys} note={deviceKey.protects}>
            {deviceKey.provider}
          </Row>
          <Row name={text.version}>{version}</Row>
        </ul>
      </Section>
    </>
  )
}

/** Lists the sandbox's containment layers, under the names that `askee doctor` and the documentation use. */
function Layers({ of }: { of: StatusView['executor']['report'] }): JSX.Element {
  return (
    <ul class="rows wide">
      {of.map(({ name, detail }) => (
        <Row key={name} name={name} note={detail} />
      ))}
    </ul>
  )
}
