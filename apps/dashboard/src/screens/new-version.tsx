import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { useAgentQuery } from '../agent/connection.ts'
import { ActionButton, useActionRunner } from '../components/actions.tsx'
import { ErrorAlert, Section, ShellCommand } from '../components/basics.tsx'
import { messages } from '../i18n/index.ts'

/** Polling interval during an installation. */
const POLL_PERIOD_MS = 2000

/** Announces a new version with its release notes and upgrade steps. The version is installed only when the user asks. */
export function NewVersionNotice(): JSX.Element | null {
  const { value, reload } = useAgentQuery((agent) => agent.updates())
  const act = useActionRunner()
  const isInstalling = value?.isInstalling === true
  useEffect(() => {
    if (!isInstalling) return
    const timer = setInterval(reload, POLL_PERIOD_MS)
    return () => clearInterval(timer)
  }, [isInstalling, reload])
  const newest = value?.newest
  const problem = value?.problem ?? null
  if (newest === undefined || newest === null) return null
  return (
    <Section title={messages.now.newVersion(newest.version)}>
      {newest.notes !== '' && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so the keyboard must reach it
        <p class="notes" lang="en" tabIndex={0}>
          {newest.notes}
        </p>
      )}
      {problem !== null && <p class="error">{messages.now.notInstalled(problem)}</p>}
      {isInstalling && <p role="status">{messages.now.installing}</p>}
      {!isInstalling && newest.installs && (
        <div class="acts">
          <ActionButton
            text={messages.now.install}
            actions={act}
            act={(agent) => agent.installUpdate().then(reload)}
          />
        </div>
      )}
      {!newest.installs && (
        <>
          <p>{messages.now.installByHand}</p>
          <ShellCommand>askee update</ShellCommand>
        </>
      )}
      <ErrorAlert error={act.error} />
    </Section>
  )
}
