import type { NodeStatusView } from '@askee/client'
import type { JSX } from 'preact'
import { useStatus } from '../agent/connection.ts'
import {
  Headline,
  ListRow,
  ListSection,
  Loading,
  RawError,
  Section,
  ShellCommand,
} from '../components/basics.tsx'
import { SelfTest } from '../components/self-test.tsx'
import { messages } from '../i18n/index.ts'

/** Shows how tasks are sandboxed on this machine. */
export function DiagnosticsScreen(): JSX.Element {
  const { value, error } = useStatus()
  if (value === undefined) return <Loading error={error} />
  const { executor, deviceKey, version } = value
  const text = messages.diagnostics
  const missing = executor.report.filter(({ state }) => state === 'missing')
  const enforced = executor.report.filter(({ state }) => state === 'enforced')
  return (
    <>
      <Headline say={text.say} because={executor.tier === 'contained' ? text.contained : text.process} />
      {executor.reason !== undefined && <RawError text={executor.reason} />}
      <SelfTest />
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
          <p>
            {text.engine}: <code>{`${executor.engine} ${executor.engineVersion}`}</code>
          </p>
        </details>
      </div>
      <ListSection title={messages.nav.machine}>
        <ListRow
          name={text.keys}
          note={<span lang="en">{deviceKey.protects}</span>}
          value={<code>{deviceKey.provider}</code>}
        />
        <ListRow name={text.version} value={version} />
      </ListSection>
    </>
  )
}

/** Lists the sandbox's containment layers, under the names that `askee doctor` and the documentation use. */
function Layers({ of }: { of: NodeStatusView['executor']['report'] }): JSX.Element {
  return (
    <ul class="rows wide" lang="en">
      {of.map(({ name, detail }) => (
        <ListRow key={name} name={name} note={detail} />
      ))}
    </ul>
  )
}
