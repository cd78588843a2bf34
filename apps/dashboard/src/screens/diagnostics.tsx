import type { NodeStatusView } from '@askee/client'
import type { JSX } from 'preact'
import { useAgentQuery } from '../agent/connection.ts'
import { ListRow, LoadingPlaceholder, ScreenHeadline, Section, ShellCommand } from '../components/basics.tsx'
import { messages } from '../i18n/index.ts'

/** Shows how tasks are sandboxed on this machine. */
export function DiagnosticsScreen(): JSX.Element {
  const { value, error } = useAgentQuery((agent) => agent.status())
  if (value === undefined) return <LoadingPlaceholder error={error} />
  const { executor, deviceKey, version } = value
  const text = messages.diagnostics
  const missing = executor.report.filter(({ state }) => state === 'missing')
  const enforced = executor.report.filter(({ state }) => state === 'enforced')
  return (
    <>
      <ScreenHeadline
        say={text.say}
        because={executor.tier === 'contained' ? text.contained : text.process}
      />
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
          <ListRow name={text.engine}>
            {executor.engine} {executor.engineVersion}
          </ListRow>
          <ListRow name={text.keys} note={deviceKey.protects}>
            {deviceKey.provider}
          </ListRow>
          <ListRow name={text.version}>{version}</ListRow>
        </ul>
      </Section>
    </>
  )
}

/** Lists the sandbox's containment layers, under the names that `askee doctor` and the documentation use. */
function Layers({ of }: { of: NodeStatusView['executor']['report'] }): JSX.Element {
  return (
    <ul class="rows wide">
      {of.map(({ name, detail }) => (
        <ListRow key={name} name={name} note={detail} />
      ))}
    </ul>
  )
}
