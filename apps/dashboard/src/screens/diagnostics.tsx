import type { NodeStatusView } from '@askee/client'
import type { JSX } from 'preact'
import { useStatus } from '../agent/connection.ts'
import { Fold, Headline, ListRow, Loading, RawError, ShellCommand } from '../components/basics.tsx'
import { SelfTest } from '../components/self-test.tsx'
import { count, messages } from '../i18n/index.ts'

/** Shows how tasks are sandboxed on this machine. */
export function DiagnosticsScreen(): JSX.Element {
  const { value, error } = useStatus()
  if (value === undefined) return <Loading error={error} />
  const { executor, deviceKey, version, worker, storage } = value
  const text = messages.diagnostics
  const missing = executor.report.filter(({ state }) => state === 'missing')
  const enforced = executor.report.filter(({ state }) => state === 'enforced')
  const gigabytes = (bytes: number): string => `${count(bytes / 1e9)} GB`
  return (
    <>
      <Headline say={text.say} because={executor.tier === 'contained' ? text.contained : text.process} />
      {executor.reason !== undefined && <RawError text={executor.reason} />}
      <div class="part">
        <Fold title={text.enforced(enforced.length)}>
          <Layers of={enforced} />
        </Fold>
        {missing.length > 0 && (
          <Fold title={text.missing} note={count(missing.length)}>
            <Layers of={missing} />
            <p class="quiet">{text.missingNote}</p>
            <ShellCommand>askee doctor</ShellCommand>
          </Fold>
        )}
        <Fold title={messages.nav.machine} note={`${text.version} ${version}`}>
          <ul class="rows">
            <ListRow
              name={text.engine}
              value={<code>{`${executor.engine} ${executor.engineVersion}`}</code>}
            />
            <ListRow name={text.slots} value={count(worker.slots)} />
            <ListRow
              name={text.storage}
              value={text.of({ used: gigabytes(storage.bytes), all: gigabytes(storage.maxBytes) })}
            />
            <ListRow
              name={text.keys}
              note={<span lang="en">{deviceKey.protects}</span>}
              value={<code>{deviceKey.provider}</code>}
            />
          </ul>
        </Fold>
      </div>
      <SelfTest />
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
